"""Gives most of schemathesis' requests real identifiers and documents: random ones would meet nothing but errors."""

import collections
import json
import pathlib
import random

import schemathesis

KNOWN = json.loads(pathlib.Path("known.json").read_text())
calls = collections.Counter()
choose = random.Random(0).choice
unsent = list(KNOWN["documents"])
unread = list(KNOWN["from"])


@schemathesis.hook
def before_call(context, case, kwargs):
    query = case.query or {}
    if query.get("wait") in range(1, 61):
        query["wait"] = 1
    calls[case.operation.label] += 1
    if calls[case.operation.label] % 4 == 0:
        return
    for parameters in (case.path_parameters or {}, query):
        for name in sorted(parameters.keys() & KNOWN.keys()):
            parameters[name] = choose(KNOWN[name])
    # Which cursors a generated request meets would otherwise depend on the day's seed.
    if unread and case.path.endswith("/feed") and case.method == "GET":
        case.path_parameters = {"bic": KNOWN["bic"][0]}
        case.query = {"from": unread.pop(), "wait": 1}
    if case.path.startswith("/iso20022") and case.media_type == "application/xml":
        case.body = choose(KNOWN["documents"]).encode()
        # Few generated requests are valid throughout, so each document goes once without options.
        if unsent and case.path == "/iso20022":
            case.body = unsent.pop().encode()
            case.query = {}
            for name in ("x-atomicity", "prefer", "traceparent"):
                (case.headers or {}).pop(name, None)


@schemathesis.hook
def after_call(context, case, response):
    content = " with entries" if b'"entries":[{' in response.content else ""
    with open("seen.txt", "a") as seen:
        print(f"{case.operation.definition.raw['operationId']} {response.status_code}{content}", file=seen)
