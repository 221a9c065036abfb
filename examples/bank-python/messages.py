"""The ISO 20022 documents that the bank reads and writes."""
from collections import namedtuple
from datetime import UTC, datetime
from hashlib import sha256
from html import escape
from uuid import uuid4

from defusedxml import ElementTree

Party = namedtuple("Party", "bic name iban")
# A payment or a return to this bank. `sender` is a BIC, and `amount` decimal text.
Incoming = namedtuple("Incoming", "uetr sender amount currency iban message messageId")
SETTLEMENT = "<NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>"


def transactions(element) -> list:
    """Looks into batches and envelopes, but no deeper: the sender may reuse any name in its supplementary data."""
    if element.tag.endswith("}Document"):
        return element.findall("*/{*}CdtTrfTxInf") + element.findall("*/{*}TxInf")
    return [found for child in element for found in transactions(child)]


def read_payments(entry):
    """Yields the payments of a feed's entry; none for a notice, such as a recall."""
    for index, payment in enumerate(transactions(ElementTree.fromstring(entry.xml, forbid_dtd=True))):
        amount = payment.find("{*}RtrdIntrBkSttlmAmt" if payment.tag.endswith("}TxInf") else "{*}IntrBkSttlmAmt")
        uetr = payment.findtext("{*}OrgnlUETR") or (entry.ids or entry.uetrs)[index]
        iban = payment.findtext("{*}CdtrAcct/{*}Id/{*}IBAN", "")
        yield Incoming(uetr, entry.var_from, amount.text, amount.get("Ccy"), iban, entry.name, entry.message_id)


def instant_payment(uetr: str, debtor: Party, creditor: Party, amount: str) -> str:
    """A SEPA instant payment in euros. It times out 7 s from now."""
    reference = uetr.replace("-", "")
    return document("pacs.008.001.08", "FIToFICstmrCdtTrf", SETTLEMENT, f"""<CdtTrfTxInf>
      <PmtId><EndToEndId>{reference}</EndToEndId><TxId>{reference}</TxId><UETR>{uetr}</UETR></PmtId>
      <PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>
      <IntrBkSttlmAmt Ccy="EUR">{escape(amount)}</IntrBkSttlmAmt><IntrBkSttlmDt>{now()[:10]}</IntrBkSttlmDt>
      <AccptncDtTm>{now()}</AccptncDtTm><ChrgBr>SLEV</ChrgBr>
      {party("Dbtr", debtor)}{agent("DbtrAgt", debtor.bic)}
      {agent("CdtrAgt", creditor.bic)}{party("Cdtr", creditor)}</CdtTrfTxInf>""")


def decision(payment: Incoming, verdict: str) -> str:
    """The answer to a request. `verdict` is ACCP, or the reason code of a refusal."""
    refusal = f"<TxSts>RJCT</TxSts><StsRsnInf><Rsn><Cd>{escape(verdict)}</Cd></Rsn></StsRsnInf>"
    status = "<TxSts>ACCP</TxSts>" if verdict == "ACCP" else refusal
    return document("pacs.002.001.10", "FIToFIPmtStsRpt", "", f"<TxInfAndSts>{original(payment)}{status}</TxInfAndSts>")


def payment_return(bic: str, payment: Incoming, reason: str, business_date: str) -> str:
    """Returns the whole amount. The RtrId is derived from the payment, so a second return is a duplicate."""
    return_id = sha256((payment.sender + payment.uetr).encode()).hexdigest()[:32]
    # A payment without a UETR is known by its paymentId, which has no dashes.
    reference = f"<OrgnlUETR>{payment.uetr}</OrgnlUETR>" if "-" in payment.uetr else ""
    return document("pacs.004.001.09", "PmtRtr", SETTLEMENT, f"""<TxInf>
      <RtrId>{return_id}</RtrId>{original(payment)}{reference}
      <RtrdIntrBkSttlmAmt Ccy="{payment.currency}">{payment.amount}</RtrdIntrBkSttlmAmt>
      <IntrBkSttlmDt>{business_date}</IntrBkSttlmDt>{agent("InstgAgt", bic)}{agent("InstdAgt", payment.sender)}
      <RtrRsnInf><Rsn><Cd>{escape(reason)}</Cd></Rsn></RtrRsnInf></TxInf>""")


def document(name: str, root: str, header: str, body: str) -> str:
    return f"""<Document xmlns="urn:iso:std:iso:20022:tech:xsd:{name}"><{root}>
      <GrpHdr><MsgId>{uuid4().hex}</MsgId><CreDtTm>{now()}</CreDtTm>{header}</GrpHdr>{body}</{root}></Document>"""


def agent(role: str, bic: str) -> str:
    return f"<{role}><FinInstnId><BICFI>{escape(bic)}</BICFI></FinInstnId></{role}>"


def party(role: str, holder: Party) -> str:
    return f"""<{role}><Nm>{escape(holder.name)}</Nm></{role}>
      <{role}Acct><Id><IBAN>{escape(holder.iban)}</IBAN></Id></{role}Acct>"""


def original(payment: Incoming) -> str:
    return f"""<OrgnlGrpInf><OrgnlMsgId>{escape(payment.messageId)}</OrgnlMsgId>
      <OrgnlMsgNmId>{payment.message}</OrgnlMsgNmId></OrgnlGrpInf>"""


def now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds")
