<Envelope><AppHdr xmlns="urn:iso:std:iso:20022:tech:xsd:head.001.001.02"><Fr><FIId><FinInstnId><BICFI>QSWCSGSGXXX</BICFI></FinInstnId></FIId></Fr><To><FIId><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></FIId></To><BizMsgIdr>C85</BizMsgIdr><MsgDefIdr>pacs.008.001.08</MsgDefIdr><CreDt>2026-12-21T00:10:00Z</CreDt></AppHdr>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>C85</MsgId><CreDtTm>2026-12-21T00:10:00Z</CreDtTm><NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf></GrpHdr>
<CdtTrfTxInf><PmtId><EndToEndId>E-85</EndToEndId><TxId>T-85</TxId><UETR>bab52025-8dbe-4579-90e9-d5a20d78e485</UETR></PmtId><IntrBkSttlmAmt Ccy="EUR">250.00</IntrBkSttlmAmt><IntrBkSttlmDt>2026-12-21</IntrBkSttlmDt><ChrgBr>SLEV</ChrgBr>
<Dbtr><Nm>Example Joinery</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></DbtrAgt><CdtrAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></CdtrAgt><Cdtr><Nm>Example Timber</Nm></Cdtr><CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct></CdtTrfTxInf>
</FIToFICstmrCdtTrf></Document>
</Envelope>
