"""Usage: bank.py BIC COMMAND
  pay EUROS BIC IBAN NAME    send an instant payment, and print its outcome
  serve                      decide requests and book deliveries
  credits                    list what was booked
  return UETR REASON         return a booked payment
  resend|withdraw UETR       get the outcome of a payment or return that was interrupted
  statement|report CURRENCY  print the last closed business day, or the open one
Environment: GATEWAY (URL), TLS (folder with tls.crt, tls.key and ca.crt), BOOKS (folder for its files)"""
import json
import logging
import os
import sqlite3
import sys
from collections import defaultdict
from multiprocessing.pool import ThreadPool
from pathlib import Path
from uuid import uuid4

from gateway import Gateway
from messages import Incoming, Party, decision, instant_payment, payment_return, read_payments
from openapi_client import ApiException

BOOKS = os.getenv("BOOKS", ".")
CLOSED_ACCOUNT = "SE3550000000054910000003"


def check_payment(payment: Incoming) -> str:
    """Returns ACCP or a reason code. A real bank looks up the account and screens the payment here."""
    return "AC04" if payment.iban == CLOSED_ACCOUNT else "ACCP"


def place_of(entry) -> str:
    """Where the entry has settled. A cursor does not identify it: two readers can get different ones for it."""
    return f"{entry.shard or 'hub'}-{entry.height}-{entry.position}"


def read_or_set_aside(entry) -> list[Incoming]:
    """Leaves an entry that cannot be read to a person, in a file, so that its sender stops no other's payments."""
    try:
        return list(read_payments(entry))
    except Exception as error:
        Path(BOOKS, f"unread-{place_of(entry)}.xml").write_text(entry.xml, "utf-8")
        logging.error("set aside %s from %s, block %s: %r", entry.name, entry.var_from, entry.height, error)
        return []


def decide_requests(gateway: Gateway):
    """Answers requests for ever. It needs no stored cursor: 0 yields all open requests."""
    def decide(payment: Incoming):
        try:
            logging.info("decided %s: %s", payment.uetr, gateway.send(decision(payment, check_payment(payment))).status)
        except Exception as error:
            logging.info("could not decide %s: %s", payment.uetr, error)

    # An answer takes a block, and other deadlines are running. A pool for each sender: a burst delays only itself.
    deciders = defaultdict(lambda: ThreadPool(64))
    for entry in gateway.follow(gateway.feeds.read_requests, "0"):
        deciders[entry.var_from].map_async(decide, read_or_set_aside(entry))


def open_books(bic: str) -> sqlite3.Connection:
    """One row holds an entry's cursor and its payments, so a crash cannot keep one without the other."""
    books = sqlite3.connect(f"{BOOKS}/{bic}.sqlite", timeout=10, isolation_level=None)
    books.execute("CREATE TABLE IF NOT EXISTS entries "
                  "(number INTEGER PRIMARY KEY, id TEXT UNIQUE, cursor TEXT, payments TEXT)")
    return books


def book_deliveries(gateway: Gateway):
    """Books each delivery exactly once, for ever."""
    books = open_books(gateway.bic)
    [cursor] = books.execute("SELECT cursor FROM entries ORDER BY number DESC LIMIT 1").fetchone() or ["0"]
    insert = "INSERT INTO entries (id, cursor, payments) VALUES (?, ?, ?) ON CONFLICT DO NOTHING"
    for entry in gateway.follow(gateway.feeds.read_feed, cursor):
        payments = json.dumps([payment._asdict() for payment in read_or_set_aside(entry)])
        # A restored chain uses its heights again.
        if books.execute(insert, (f"{place_of(entry)} {entry.settled}", entry.cursor, payments)).rowcount:
            logging.info("booked %s from %s, block %s", entry.name, entry.var_from, entry.height)


def read_credits(bic: str) -> list[Incoming]:
    rows = open_books(bic).execute("SELECT payments FROM entries ORDER BY number").fetchall()
    return [Incoming(**payment) for [payments] in rows for payment in json.loads(payments)]


def file_of(gateway: Gateway, uetr: str) -> Path:
    return Path(BOOKS, f"{gateway.bic}-{uetr}.xml")


def send(gateway: Gateway, uetr: str, xml: str):
    """Keeps the document until it has an outcome: a gateway keeps none, and only these bytes are safe to send again."""
    with file_of(gateway, uetr).open("xb", buffering=0) as file:
        file.write(xml.encode())
        os.fsync(file)
    conclude(gateway, uetr, gateway.send)


def conclude(gateway: Gateway, uetr: str, post):
    print(uetr, end=" ", flush=True)  # First, so that an interrupted payment can be resent or withdrawn.
    outcome = post(file_of(gateway, uetr).read_bytes().decode())
    print(f"{outcome.status} {outcome.reason.code} {outcome.reason.message}" if outcome.reason else outcome.status)
    file_of(gateway, uetr).unlink()


def main(bic="", *command):
    gateway = Gateway(os.getenv("GATEWAY", "http://127.0.0.1:7400"), bic, os.getenv("TLS"))
    match command:
        case "pay", amount, to, iban, name:
            uetr = str(uuid4())
            customer = Party(bic, "Rheingau Maschinenbau GmbH", "DE81500105171029384756")
            send(gateway, uetr, instant_payment(uetr, customer, Party(to, name, iban), amount))
        case ["serve"]:
            # Raises the first error of either loop: a bank that cannot book must not go on accepting.
            next(ThreadPool(2).imap_unordered(lambda loop: loop(gateway), [decide_requests, book_deliveries]))
        case ["credits"]:
            for credit in read_credits(bic):
                print(credit.uetr, credit.message, credit.sender, credit.amount, credit.currency)
        case "return", uetr, reason:
            found = [credit for credit in read_credits(bic) if credit.uetr == uetr]
            if len(found) != 1:
                sys.exit(f"{len(found)} booked payments have this UETR.")
            send(gateway, uetr, payment_return(bic, found[0], reason, gateway.business_date(found[0].currency)))
        case "resend", uetr:
            conclude(gateway, uetr, gateway.send)
        case "withdraw", uetr:
            conclude(gateway, uetr, gateway.withdraw)
        case ("statement" | "report") as kind, currency:
            sys.stdout.buffer.write(gateway.statement(kind, currency))
        case _:
            print(__doc__, file=sys.stderr)
            sys.exit(0 if bic == "--help" else 2)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    try:
        main(*sys.argv[1:])
    except ApiException as error:
        sys.exit(f"The gateway answers {error.status}: {error.body}")
