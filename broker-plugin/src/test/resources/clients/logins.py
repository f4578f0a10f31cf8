"""Logs in without a password, with pika and with Qpid Proton. Exits 0 when all of it works.

logins.py PORT TLS_PORT AUTHORITY CERTIFICATE KEY
"""
import ssl
import sys

import pika
from proton import SSLDomain
from proton.utils import BlockingConnection

PORT, TLS_PORT, AUTHORITY, CERTIFICATE, KEY = sys.argv[1:]


def pika_with_a_certificate():
    context = ssl.create_default_context(cafile=AUTHORITY)
    context.load_cert_chain(CERTIFICATE, KEY)
    connection = pika.BlockingConnection(pika.ConnectionParameters(
        host="localhost", port=int(TLS_PORT), credentials=pika.credentials.ExternalCredentials(),
        ssl_options=pika.SSLOptions(context, "localhost")))
    assert connection.channel().queue_declare("", exclusive=True).method.queue
    connection.close()


def proton_with_a_certificate():
    domain = SSLDomain(SSLDomain.MODE_CLIENT)
    domain.set_trusted_ca_db(AUTHORITY)
    domain.set_peer_authentication(SSLDomain.VERIFY_PEER)
    domain.set_credentials(CERTIFICATE, KEY, None)
    connection = BlockingConnection(
        f"amqps://localhost:{TLS_PORT}", timeout=60, ssl_domain=domain, allowed_mechs="EXTERNAL")
    connection.create_receiver(None, dynamic=True)
    connection.close()


def proton_as_anybody():
    connection = BlockingConnection(f"amqp://127.0.0.1:{PORT}", timeout=60, allowed_mechs="ANONYMOUS")
    connection.create_receiver(None, dynamic=True)
    connection.close()


pika_with_a_certificate()
proton_with_a_certificate()
proton_as_anybody()
print("logins work")
