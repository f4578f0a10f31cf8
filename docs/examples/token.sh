#!/bin/sh
# Prints a JWT signed with RS256, for trying out OAuth 2: token.sh PRIVATE_KEY_FILE CLAIMS_JSON
set -eu

base64url() { openssl base64 -A | tr '+/' '-_' | tr -d '='; }

signed=$(printf '{"alg":"RS256"}' | base64url).$(printf %s "$2" | base64url)
echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -sign "$1" | base64url)"
