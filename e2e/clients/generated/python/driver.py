"""Calls the generated methods by name. ../driver.ts describes the lines that it reads and writes."""
import base64
import functools
import json
import re
import sys
import threading

import openapi_client as api
import pydantic

output_lock = threading.Lock()


@functools.cache
def connect(url, bic, tls=None):
    files = {"cert_file": f"{tls}/tls.crt", "key_file": f"{tls}/tls.key", "ssl_ca_cert": f"{tls}/ca.crt"} if tls else {}
    return api.ApiClient(api.Configuration(url, {"institutionHeader": bic}, retries=False, **files))


def python_name(name):
    return f"var_{name}" if name in ("from", "date") else re.sub("[A-Z]", r"_\g<0>", name).lower().replace("-", "_")


def invoke(call):
    operations = getattr(api, call["tag"] + "Api")(connect(**call["connection"]))
    method = getattr(operations, python_name(call["operation"]) + "_with_http_info")
    try:
        response = method(**{python_name(name): value for name, value in call["parameters"].items()})
        return describe(response.status_code, response.data)
    except api.ApiException as error:
        if error.status == 0:
            raise
        return describe(error.status, error.data)


def describe(status, result):
    if isinstance(result, str | None):
        result = (result or "").encode()
    if isinstance(result, bytes):
        return {"status": status, "type": "bytes", "value": base64.b64encode(result).decode()}
    return {"status": status, "type": type(result).__name__, "value": result}


def declared_fields(value):
    if not isinstance(value, pydantic.BaseModel):
        return value.isoformat()
    fields = type(value).model_fields.items()
    return {field.alias or name: getattr(value, name) for name, field in fields if name != "additional_properties"}


def answer(call):
    try:
        line = json.dumps([call["id"], invoke(call)], default=declared_fields)
    except Exception as error:
        line = json.dumps([call["id"], {"status": 0, "type": "failure", "value": f"{type(error).__name__}: {error}"}])
    with output_lock:
        print(line, flush=True)


for request in sys.stdin.buffer:
    threading.Thread(target=answer, args=[json.loads(request)], daemon=True).start()
