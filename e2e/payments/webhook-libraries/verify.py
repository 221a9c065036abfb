"""verify.py SECRET ID TIMESTAMP SIGNATURE < BODY"""
import sys

from standardwebhooks import Webhook

headers = dict(zip(["webhook-id", "webhook-timestamp", "webhook-signature"], sys.argv[2:]))
event = Webhook(sys.argv[1]).verify(sys.stdin.buffer.read(), headers)
assert event["data"]["xml"]
