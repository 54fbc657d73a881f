#!/usr/bin/env bash
# Adds bad and unusual certificates to the good ones of a test.
#
# usage: tests/certificates.sh FOLDER
#
# FOLDER has a CA with certificates for n1 to n3 and client, and in foreign/ the same of another CA.
# It gets:
#   expired.crt, early.crt, self.crt   for the key of n1
#   both.crt        both CAs
#   encrypted.key   the key of n1 with a passphrase
#   open.key        the key of n1, which everybody may read
#   client-expired.crt, client-self.crt   for the key of the client
#   weak.crt, weak.key   with a key of 1024 bits; weak-ca.crt, by-weak-ca.crt (for
#                   the key of n1)   a CA with such a key, and what it signed
#   branch-ca.crt   an intermediate CA under ca.crt; branch-n1.crt and branch-client.crt are by it;
#                   branch-and-root.crt has both CAs
#   old-ca.crt      an expired CA; by-old-ca.crt (for the key of n1); rotated.crt has it and ca.crt
#   garbage         neither certificate nor key
set -euo pipefail
cd "$1"
exec 2>openssl.log

request() { openssl req -new -key "$1.key" -subj "/CN=$1"; }

for name in n1 client; do
  openssl req -x509 -new -key "$name.key" -days 30 -subj "/CN=$name" -out "$name-self.crt"
done
mv n1-self.crt self.crt

cat >ca.conf <<'CONF'
[ca]
default_ca = test
[test]
database = index.txt
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = policy
[policy]
commonName = supplied
CONF
: >index.txt
valid_in() { # valid_in YEAR NAME FILE
  request "$2" >"$2.csr"
  openssl ca -batch -notext -config ca.conf -cert ca.crt -keyfile ca.key -in "$2.csr" \
    -startdate "${1}0101000000Z" -enddate "$(($1 + 1))0101000000Z" -out "$3" >/dev/null
}
valid_in 2020 n1 expired.crt
valid_in 2020 client client-expired.crt
valid_in 2090 n1 early.crt

openssl genrsa -out weak.key 1024
request weak | openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 2 -days 30 -out weak.crt
openssl req -x509 -new -key weak.key -days 30 -subj "/CN=weak CA" -out weak-ca.crt
request n1 | openssl x509 -req -CA weak-ca.crt -CAkey weak.key -set_serial 3 -days 30 -out by-weak-ca.crt

echo basicConstraints=critical,CA:TRUE >authority.ext
openssl req -new -key n2.key -subj "/CN=branch CA" |
  openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 4 -days 30 -extfile authority.ext -out branch-ca.crt
for name in n1 client; do
  request "$name" | openssl x509 -req -CA branch-ca.crt -CAkey n2.key -days 30 -out "branch-$name.crt"
done
openssl req -new -key n3.key -subj "/CN=old CA" >old-ca.csr
openssl ca -batch -notext -config ca.conf -selfsign -keyfile n3.key -in old-ca.csr -extfile authority.ext \
  -startdate 20200101000000Z -enddate 20210101000000Z -out old-ca.crt >/dev/null
request n1 | openssl x509 -req -CA old-ca.crt -CAkey n3.key -days 30 -out by-old-ca.crt
cat old-ca.crt ca.crt >rotated.crt
cat branch-ca.crt ca.crt >branch-and-root.crt

cat ca.crt foreign/ca.crt >both.crt
openssl pkey -in n1.key -aes256 -passout pass:secret -out encrypted.key
cp n1.key open.key
chmod 644 open.key
echo garbage >garbage
