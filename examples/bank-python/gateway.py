"""The connection to a gateway. `openapi_client` is generated from its OpenAPI document."""
import json
import logging
import time

import openapi_client as api
import pydantic
import urllib3
from defusedxml import ElementTree

WAIT_SECONDS = 30


def with_retries(operation, *args, **options):
    """An error leaves the outcome unknown. Resending the same bytes is always safe, and never pays twice."""
    delay = 0.1
    while True:
        try:
            return operation(*args, **options, _request_timeout=3 * WAIT_SECONDS)
        except api.ApiException as error:
            if error.status not in (0, 429) and error.status < 500:  # 0: TLS failed
                raise
            logging.info("retrying: %s %s", error.status, error.body or error.reason)
        except (urllib3.exceptions.HTTPError, json.JSONDecodeError, UnicodeDecodeError) as error:
            logging.info("retrying: %s", error)  # no response, or only part of one
        except pydantic.ValidationError as error:
            if error.errors()[0]["loc"]:  # An error without a location means an empty body.
                raise
        time.sleep(delay)
        delay = min(2 * delay, 5)


def outcome_of(operation, xml: str, **options) -> api.PaymentStatus:
    """Only 422, which has a report, is a rejection. Any other error says nothing about the payment."""
    try:
        report = with_retries(operation, xml, **options)
    except api.ApiException as error:
        if not isinstance(error.data, api.StatusReport):
            raise
        report = error.data
    return api.PaymentStatus(status="RJCT", reason=report.reasons[0]) if report.reasons else report.payments[0]


class Gateway:
    def __init__(self, url: str, bic: str, tls: str | None):
        """`tls`: a folder with the bank's certificate and key, and the authority of the gateway's, in PEM."""
        settings = api.Configuration(url, {"institutionHeader": bic}, retries=False, connection_pool_maxsize=100)
        if tls:
            settings.cert_file = f"{tls}/tls.crt"
            settings.key_file = f"{tls}/tls.key"
            settings.ssl_ca_cert = f"{tls}/ca.crt"
        client = api.ApiClient(settings)
        self.bic = bic
        self.payments = api.PaymentsApi(client)
        self.feeds = api.FeedsApi(client)
        self.accounts = api.AccountsApi(client)

    def send(self, xml: str) -> api.PaymentStatus:
        """Posts a document, and returns its outcome: ACSC, RJCT, or PDNG if it waits for funds or for its date."""
        while True:
            payment = outcome_of(self.payments.submit_file, xml, wait=WAIT_SECONDS)
            # A netted payment waits for its cycle, and a held one for its creditor's decision.
            if payment.status != "ACSP" and not (payment.pending and payment.pending.waits_for == "decision"):
                return payment
            time.sleep(0.1)

    def withdraw(self, xml: str) -> api.PaymentStatus:
        """Returns the outcome of a document that was sent: RJCT DS02, unless the ledger has executed it before."""
        payment = outcome_of(self.payments.withdraw_file, xml)
        # A payment that came first may still be open. Resending it pays nothing more, and waits for its end.
        return payment if payment.status == "RJCT" else self.send(xml)

    def follow(self, read_page, cursor: str):
        """Yields the entries after a cursor, and waits for new ones. Raises at a gap, which needs a reconciliation."""
        while True:
            page = with_retries(read_page, self.bic, var_from=cursor, wait=WAIT_SECONDS)
            for entry in page.entries:
                if entry.kind == "erased":
                    raise LookupError(f"The content of entry {entry.cursor} is no longer kept.")
                yield entry
            cursor = page.next

    def business_date(self, currency: str) -> str:
        """Returns the open business day. A return with the clock's date would be late after the day's close."""
        accounts = with_retries(self.accounts.list_accounts).accounts
        return next(str(account.business_date) for account in accounts if account.currency == currency)

    def statement(self, kind: str, currency: str) -> bytes:
        """Returns the camt.053 of the last closed business day, or for `report` the camt.052 of the open one."""
        fetch = self.accounts.get_intraday_report if kind == "report" else self.accounts.get_statement
        xml = with_retries(fetch, currency)
        ElementTree.fromstring(xml, forbid_dtd=True)  # A proxy may pass on half a document without an error.
        return xml
