# shellcheck shell=bash
# The functions with which .ci/run installs its tools: Debian packages on the machine, and npm and conda-forge packages in
# $tools. A tool that is missing or cannot be installed fails its stage.
: "${tools:?}"

rabbitmq_version=4.2.5
rabbitmq=$tools/rabbitmq-$rabbitmq_version
aio_pika_version=9.6.2
aio_pika=$tools/aio-pika-$aio_pika_version
newest_jdk=25
maven_version=3.9.16

# install_debian PACKAGE...
install_debian() {
    local package missing=()
    for package; do
        [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    if [ ${#missing[@]} -gt 0 ]; then
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
    fi
}

# install_npm DIRECTORY PACKAGE...
install_npm() {
    command -v npm >/dev/null || fail "npm is not on PATH; install Node.js 20.19 or newer"
    mkdir -p "$1"
    npm install --loglevel error --no-save --no-audit --no-fund --prefix "$@" >/dev/null
}

# install_conda DIRECTORY PROGRAM PACKAGE...: does nothing if the directory has that program.
install_conda() {
    [ ! -x "$1/bin/$2" ] || return 0
    command -v micromamba >/dev/null || fail "micromamba is not on PATH; it is needed to install ${*:3}"
    rm -rf "$1"
    micromamba create --quiet -y -p "$1" -c conda-forge "${@:3}"
}

install_rabbitmq() {
    install_conda "$rabbitmq" rabbitmq-server "rabbitmq-server=$rabbitmq_version"
}

# with_newest_jdk COMMAND...: runs the command with that JDK, and with a newer Maven than the oldest supported one.
with_newest_jdk() {
    local home=$tools/jdk-$newest_jdk
    install_conda "$home" mvn "openjdk=$newest_jdk" "maven=$maven_version"
    # As Debian's own JDK does, it trusts the system's certificate authorities.
    ln --symbolic --force /etc/ssl/certs/java/cacerts "$home/lib/jvm/lib/security/cacerts"
    JAVA_HOME=$home/lib/jvm PATH=$home/lib/jvm/bin:$home/opt/maven/bin:$PATH "$@"
}

# Unpacks Debian's package, because installing it would start a server.
install_promtool() (
    [ ! -x "$tools/prometheus/usr/bin/promtool" ] || return 0
    mkdir -p "$tools/prometheus"
    cd "$tools/prometheus" || exit
    apt-get update -qq
    apt-get download -qq -o APT::Sandbox::User=root prometheus
    dpkg-deb --extract prometheus_*.deb .
)

install_clients() {
    install_debian python3-pika python3-qpid-proton python3-celery python3-oslo.messaging ansible python3-requests \
        amqp-tools strace chromium
    install_npm "$tools/clients" amqplib@2.3.1 rhea@3.0.5 playwright-core@1.65.1
    install_rabbitmq # It brings rabbitmqadmin.
}

# The poms of the Java workers name their versions.
install_frameworks() {
    install_debian python3-pika python3-celery golang-go golang-github-rabbitmq-amqp091-go-dev
    install_conda "$aio_pika" python python=3.11 "aio-pika=$aio_pika_version" aiormq=6.8.1
    install_npm "$tools/frameworks" rascal@21.0.1 amqplib@2.4.4 amqp-connection-manager@5.0.0 \
        @nestjs/common@12.7.2 @nestjs/core@12.7.0 @nestjs/microservices@12.6.3 reflect-metadata@0.2.2 rxjs@7.8.2
}

install_tools() {
    if wanted slow || wanted sweeps || wanted long || wanted timed || wanted timed-long; then install_clients; fi
    if wanted tarball; then install_debian iproute2 unzip; fi
    if wanted examples; then install_debian iproute2 python3-pika; fi
    if wanted rabbitmq || wanted conformance; then install_rabbitmq; fi
    if wanted chart; then install_debian iproute2; fi
    if wanted chart || wanted release; then
        install_conda "$tools/kubernetes" kube-apiserver \
            kubernetes-helm=4.2.0 kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16
    fi
    if wanted packages; then install_debian debootstrap iproute2 lintian podman runc systemd; fi
    if wanted frameworks; then install_frameworks; fi
    if wanted release; then install_debian debootstrap unzip; fi
    if wanted examples; then
        install_debian python3
        install_promtool # It brings Prometheus.
    fi
}
