<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>C86</MsgId><CreDtTm>2026-12-21T00:10:00Z</CreDtTm><NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd><ClrSys><Prtry>IPS</Prtry></ClrSys></SttlmInf><InstgAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></InstgAgt></GrpHdr>
<CdtTrfTxInf><PmtId><InstrId>I-86</InstrId><EndToEndId>E-86</EndToEndId><TxId>T-86</TxId><UETR>9839ab04-ceae-434b-9919-a2a28ba20086</UETR></PmtId><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf><IntrBkSttlmAmt Ccy="EUR">250.00</IntrBkSttlmAmt><IntrBkSttlmDt>2026-12-21</IntrBkSttlmDt><AccptncDtTm>2026-12-21T00:10:00Z</AccptncDtTm><ChrgBr>SLEV</ChrgBr>
<Dbtr><Nm>Payer</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></DbtrAgt><CdtrAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></CdtrAgt><Cdtr><Nm> </Nm></Cdtr><CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct><RmtInf><Ustrd>Invoice 4711</Ustrd></RmtInf></CdtTrfTxInf>
</FIToFICstmrCdtTrf></Document>
