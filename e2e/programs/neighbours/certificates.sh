#!/bin/sh
# Stands in for a public CA. Writes root.crt, and tls.crt with tls.key as such a CA issues them: the chain has no root.
set -eu

issue() {
    name=$1
    shift
    openssl req -x509 -config /dev/null -newkey rsa:2048 -noenc -days 90 -subj "/CN=Test $name" \
        -keyout "$name.key" -out "$name.crt" "$@"
}

issue root -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
issue intermediate -CA root.crt -CAkey root.key \
    -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
issue tls -CA intermediate.crt -CAkey intermediate.key \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth \
    -addext 'subjectAltName=DNS:*.kafka.example.com'

cat intermediate.crt >> tls.crt
