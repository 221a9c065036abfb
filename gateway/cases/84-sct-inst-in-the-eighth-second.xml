<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>C84</MsgId><CreDtTm>2026-12-21T00:10:00Z</CreDtTm><NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf></GrpHdr>
<CdtTrfTxInf><PmtId><EndToEndId>E-84</EndToEndId><TxId>T-84</TxId><UETR>ba3eb2be-da15-4e2e-b5dc-cb18db23ac84</UETR></PmtId><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf><IntrBkSttlmAmt Ccy="EUR">250.00</IntrBkSttlmAmt><IntrBkSttlmDt>2026-12-21</IntrBkSttlmDt><AccptncDtTm>2026-12-21T00:09:57.800Z</AccptncDtTm><ChrgBr>SLEV</ChrgBr>
<Dbtr><Nm>Example Joinery</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></DbtrAgt><CdtrAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></CdtrAgt><Cdtr><Nm>Example Timber</Nm></Cdtr><CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct></CdtTrfTxInf>
</FIToFICstmrCdtTrf></Document>
