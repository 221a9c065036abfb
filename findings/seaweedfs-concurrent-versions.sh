#!/usr/bin/env bash
# One would expect: five PUTs to one key of a versioned bucket take no longer at once than in turn. Each only adds a
#   version.
# What happens: SeaweedFS 4.18 makes the later writers wait, so the five take about 12 seconds at once
#   and milliseconds in turn. All of them succeed.
# What to do: write the versions of one key in turn, and allow for seconds where two writers may meet.
# Source: seen with conda-forge's build. For S3's versioning, see
#   https://docs.aws.amazon.com/AmazonS3/latest/userguide/versioning-workflows.html
set -euo pipefail
folder=$(mktemp -d)
trap 'kill -9 "${server:-}" 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create --quiet --yes --prefix "$folder/env" --override-channels --channel conda-forge seaweedfs==4.18
env/bin/weed version 2>&1 | grep '^version'

mkdir data
echo '{"identities":[{"name":"me","credentials":[{"accessKey":"me","secretKey":"sample"}],"actions":["Admin"]}]}' > s3.json
env/bin/weed server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 \
  -master.port=9431 -volume.port=9432 -filer.port=9433 -s3 -s3.port=9434 -s3.port.iceberg=0 \
  -s3.config=s3.json -volume.max=200 > log 2>&1 &
server=$!
disown
bucket=http://127.0.0.1:9434/bucket
s3() {
  curl --silent --show-error --fail --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 --user me:sample \
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --header 'content-type: application/xml' "$@"
}
put() { s3 --request PUT "$@" > /dev/null; }
put --retry 60 --retry-delay 1 --retry-connrefused $bucket 2> /dev/null
put "$bucket?versioning=" --data '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
# The first writes wait until the server has started.
put $bucket/key --data first
put $bucket/key --data second

milliseconds() {
  local started=$(date +%s%3N)
  put --no-progress-meter "$@" --data next $bucket/key $bucket/key $bucket/key $bucket/key $bucket/key
  echo $(($(date +%s%3N) - started))
}
in_turn=$(milliseconds)
at_once=$(milliseconds --parallel --parallel-immediate)
versions=$(s3 "$bucket?versions=" | grep -o '<Version>' | wc -l)
echo "five PUTs in turn: $in_turn ms; at once: $at_once ms; versions stored: $versions"
((versions == 12 && in_turn < 1000 && at_once >= 1000))
