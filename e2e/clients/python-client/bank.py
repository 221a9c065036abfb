"""Pays with the document on standard input, and prints its status and the bank's statement in dollars."""
import ssl
import sys

from gateway import Client
from gateway.api.accounts import get_statement
from gateway.api.payments import submit_file
from gateway.types import File

url, folder = sys.argv[1:]
tls = ssl.create_default_context(cafile=f"{folder}/ca.crt")
tls.load_cert_chain(f"{folder}/tls.crt", f"{folder}/tls.key")
client = Client(base_url=url, verify_ssl=tls)

print(submit_file.sync(client=client, body=File(payload=sys.stdin.buffer.read())).status, flush=True)
sys.stdout.buffer.write(get_statement.sync("USD", client=client).payload.read())
