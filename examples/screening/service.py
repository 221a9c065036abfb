"""A screening service for gateways, with nomenklatura's matcher and a list of invented names."""

import argparse
import hashlib
import json
import re
import ssl
from functools import lru_cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree

from followthemoney import model
from nomenklatura.matching import LogicV2

# Scores of different matchers are not comparable, so thresholds belong here.
HOLD_FROM, REFUSE_FROM = 0.7, 0.99
MAX_REQUEST_BYTES = 16 << 20
TWO_WORDS = re.compile(r"[^\W\d_]{3}[\s,_-]+[^\W\d_]{3}")
CONFIG = LogicV2.default_config()


def entity(schema, names):
    made = model.make_entity(schema)
    # The matcher caches by id. `add` normalises values, which `from_dict` does not.
    made.make_id(schema, *names)
    made.add("name", names)
    return made


class SanctionsList:
    """Compares each name with every entry. A real list needs a search for candidates, such as yente's."""

    def __init__(self, content):
        entries = json.loads(content)
        self.version = hashlib.sha256(content).hexdigest()[:12]
        self.entities = [entity(each["schema"], each["name"]) for each in entries]
        self.codes = {code for each in entries for code in each.get("codes", [])}
        self.score = lru_cache(10_000)(self.score)

    def score(self, name):
        # A payment rarely says whether a party is a person or a company.
        query = entity("LegalEntity", [name])
        return max((LogicV2.compare(query, each, CONFIG).score for each in self.entities), default=0)

    def verdict(self, subject):
        details = ElementTree.fromstring(f"<Tx>{subject.get('details', '')}</Tx>")
        codes = [subject.get(key, "") for key in ("bic", "lei", "from", "to", "instructingAgent", "instructedAgent")]
        codes += texts(details, "BIC", "BICFI", "AnyBIC", "BICOrBEI", "LEI", "IBAN")
        # Banks may share eight characters of a BIC, so only an entry of that length covers all branches.
        if any(code in self.codes or code[:8] in self.codes for code in codes):
            return "refuse"
        # A name may stand in any text, such as a reference, an instruction or supplementary data.
        anywhere = [*details.itertext(), *(value for each in details.iter() for value in each.attrib.values())]
        names = texts(details, "Nm", "Ustrd") + [text for text in anywhere if TWO_WORDS.search(text)]
        holders = [holder for name in names for holder in re.split(r" (?:&|and|und|et) ", name)]
        best = max(map(self.score, {*names, *holders}), default=0)
        return "refuse" if best >= REFUSE_FROM else "hold" if best >= HOLD_FROM else "clear"

    def result(self, subject):
        result = {"id": subject["id"], "verdict": self.verdict(subject)}
        if result["verdict"] != "clear":
            # The id is the same at every retry, so a payment opens one case.
            result["caseReference"] = "CASE-" + hashlib.sha256(subject["id"].encode()).hexdigest()[:10]
        return result


def texts(element, *tags):
    return [each.text for each in element.iter() if each.tag in tags and each.text]


parse_list = lru_cache(1)(SanctionsList)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    timeout = 60

    def do_POST(self):
        length = int(self.headers.get("content-length", 0))
        if not 0 < length <= MAX_REQUEST_BYTES:
            return self.send_error(413)
        # An exception closes the connection, which the gateway treats as an outage.
        subjects = json.loads(self.rfile.read(length))["subjects"]
        current = parse_list(self.server.list_file.read_bytes())
        body = json.dumps({"listVersion": current.version, "results": [current.result(each) for each in subjects]})
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--host", default="127.0.0.1")
    parser.add_argument("--port", type=int, default=8600)
    parser.add_argument("--list", type=Path, default=Path(__file__).with_name("list.json"), help="read for each request")
    parser.add_argument("--tls", type=Path, help="folder with tls.crt, tls.key and the clients' ca.crt")
    options = parser.parse_args()
    # The matcher loads its tables on first use, which takes longer than a gateway waits.
    parse_list(options.list.read_bytes()).score("Warm Up Limited")
    server = ThreadingHTTPServer((options.host, options.port), Handler)
    server.list_file = options.list
    if options.tls:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=options.tls / "ca.crt")
        context.load_cert_chain(options.tls / "tls.crt", options.tls / "tls.key")
        context.verify_mode = ssl.CERT_REQUIRED
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    print(f"listening on {options.host}:{options.port}", flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
