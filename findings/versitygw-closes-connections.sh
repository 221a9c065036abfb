#!/usr/bin/env bash
# One would expect: an S3 server keeps an HTTP/1.1 connection for the client's next request, as AWS and MinIO do.
# What happens: versitygw 1.8.0 answers every request with `Connection: close`. A client's pool then has no effect, and
#   behind a proxy each request costs a tunnel and a TLS handshake.
# What to do: start it with `--keep-alive`.
# Source: `versitygw --help`; RFC 9112, section 9.3, for the default of HTTP/1.1.
# Needs Go.
set -euo pipefail
folder=$(mktemp -d)
servers=()
trap 'kill -9 "${servers[@]}" 2> /dev/null; wait 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
GOBIN=$folder CGO_ENABLED=0 go install github.com/versity/versitygw/cmd/versitygw@v1.8.0 2> log
go version -m versitygw | grep -w mod

mkdir objects meta
export ROOT_ACCESS_KEY=me ROOT_SECRET_KEY=sample
port=$((20000 + RANDOM % 10000))
./versitygw --port "127.0.0.1:$port" --quiet posix --sidecar "$folder/meta" "$folder/objects" > log 2>&1 &
servers+=($!)
./versitygw --port "127.0.0.1:$((port + 1))" --quiet --keep-alive posix --sidecar "$folder/meta" "$folder/objects" > log 2>&1 &
servers+=($!)

# Prints how many connections five listings of the buckets take at this port.
connections() {
  local s3=(curl --silent --fail --aws-sigv4 aws:amz:us-east-1:s3 --user me:sample
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --output /dev/null)
  "${s3[@]}" --retry 30 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$1/"
  "${s3[@]}" --write-out '%{num_connects}\n' "http://127.0.0.1:$1/?max-buckets=[1-5]" | grep -c '^1$'
}
plain=$(connections "$port")
kept=$(connections $((port + 1)))
echo "Connections for five requests: $plain by default, $kept with --keep-alive"
[[ $plain == 5 && $kept == 1 ]]
