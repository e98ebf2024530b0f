# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# An S3 server for scenarios. It listens on the test cluster's own bridge.
endpoint=http://$gateway_host:8333

# s3 METHOD PATH
s3() {
  nsenter "--net=/run/netns/$net" curl --silent --show-error --fail-with-body --noproxy '*' --max-time 20 \
    --aws-sigv4 aws:amz:us-east-1:s3 --user e2e-key:e2e-secret --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --request "$1" "$endpoint/$2"
}

# keys SECRET-KEY
keys() {
  system create secret generic s3-keys --from-literal AWS_ACCESS_KEY_ID=e2e-key --from-literal "AWS_SECRET_ACCESS_KEY=$1" \
    --dry-run=client --output yaml | kubectl apply --filename - >/dev/null
}

stores() { kubectl patch kurvecluster/kurve --type merge --patch '{"spec": {"objectStores": '"$1"'}}' >/dev/null; }

# start_s3 BUCKET
start_s3() {
  trap 'end_process s3' EXIT
  AWS_ACCESS_KEY_ID=e2e-key AWS_SECRET_ACCESS_KEY=e2e-secret "$root/build/s3-server" "$gateway" "$run/s3" "$net" \
    >"$run/log/s3.log" 2>&1 </dev/null &
  remember s3 $!
  disown
  pause=2 within 600 "the S3 server has a bucket" s3 PUT "$1"
}

end_s3() {
  stores null
  system delete secret s3-keys >/dev/null
  end_process s3
  rm -rf "$run/s3"
}
