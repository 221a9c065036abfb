#!/usr/bin/env bash
# One would expect: with `content_type_overrides`, a request body of XML is sent as the type that its function declares.
# What happens: for a body of `type: string`, the function is declared to take a `str`, but reads the attribute `payload`
#   of a file from it, and so raises AttributeError.
# What to do: pass the client's `File(payload=...)` although a type checker objects.
# Source: the README of openapi-python-client 0.29.1, "content_type_overrides".
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv own
own/bin/pip install --quiet --disable-pip-version-check openapi-python-client==0.29.1

cat > api.yaml << 'END'
openapi: 3.1.0
info: { title: Letters, version: "1" }
paths:
  /letters:
    post:
      operationId: send
      requestBody: { required: true, content: { application/xml: { schema: { type: string } } } }
      responses: { "204": { description: Sent } }
END
echo '{ content_type_overrides: { application/xml: application/octet-stream }, post_hooks: [] }' > config.yaml
own/bin/openapi-python-client generate --path api.yaml --config config.yaml --meta none --output-path letters > /dev/null

own/bin/python - << 'END'
from letters.api.default.send import _get_kwargs
from letters.types import File

declared = _get_kwargs.__annotations__["body"]
try:
    with_text = _get_kwargs(body="<a/>")["content"]
except AttributeError as error:
    with_text = type(error).__name__
with_file = _get_kwargs(body=File(payload=b"<a/>"))["content"]
print(f"openapi-python-client 0.29.1: declared {declared}; a str gives {with_text}, a File gives {with_file}")
if (declared, with_text, with_file) != (str, "AttributeError", b"<a/>"):
    raise SystemExit("the generator treats such a body differently now")
END
