<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>C82</MsgId><CreDtTm>2026-12-21T00:10:00Z</CreDtTm><NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf></GrpHdr>
<CdtTrfTxInf><PmtId><EndToEndId>E-82</EndToEndId><TxId>T-82</TxId><UETR>63d1d6ff-1231-489d-8325-9eeac7d47d82</UETR></PmtId><IntrBkSttlmAmt Ccy="EUR">250.00</IntrBkSttlmAmt><IntrBkSttlmDt>2026-12-21</IntrBkSttlmDt><ChrgBr>SLEV</ChrgBr>
<Dbtr><Nm>Example Joinery</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>KLNBDE33XXX</BICFI></FinInstnId></DbtrAgt><CdtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></CdtrAgt><Cdtr><Nm>Example Timber</Nm></Cdtr><CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct></CdtTrfTxInf>
</FIToFICstmrCdtTrf></Document>
