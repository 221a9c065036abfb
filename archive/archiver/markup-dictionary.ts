/**
 * Replaces the markup between the texts of a private payload by references into a fixed dictionary, which leaves less
 * than half of a usual one. Unlike Zstandard it costs nothing to start, so it suits the payloads that are read one by
 * one. Any bytes come back unchanged.
 */

import { asUint8Array, viewOf } from "../../protocol/codec/binary-reader-writer.ts";

/**
 * The markup of usual payloads, without their texts. Where two places begin alike, the earlier one is used. Archives
 * store offsets into it, so it is part of their format: add only at its end, up to 4,096 bytes.
 */
const dictionary = Buffer.from(
  `{"version":"pacs.008.001.08","messageId":"","endToEndId":"","transactionId":"","instructingAgent":"",
  "instructedAgent":"","paymentType":"","terms":"<ChrgBr>SLEV</ChrgBr>","parties":"<Dbtr><Nm></Nm><PstlAdr><StrtNm>
  </StrtNm><BldgNb></BldgNb><PstCd></PstCd><TwnNm></TwnNm><Ctry></Ctry></PstlAdr></Dbtr><DbtrAcct><Id><IBAN></IBAN></Id>
  </DbtrAcct><DbtrAgt><FinInstnId><BICFI></BICFI></FinInstnId></DbtrAgt><CdtrAgt><FinInstnId><BICFI></CdtrAgt><Cdtr><Nm>
  </Nm></Cdtr><CdtrAcct><Id><IBAN></CdtrAcct><RmtInf><Ustrd></Ustrd></RmtInf>","instructionId":"","statedUetr":"",
  "groupDetails":"<SttlmInf><SttlmMtd>CLRG</SttlmMtd><ClrSys><Cd></Cd></ClrSys></SttlmInf>","creationTime":"",
  "fingerprint":"","enteredBy":"","entererSince":"filePayments":"fileParts":"fileDate":"traceparent":"</Nm></Dbtr>
  <PmtTpInf><InstrPrty></InstrPrty><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm><CtgyPurp><Cd>
  </Cd></CtgyPurp></PmtTpInf><SttlmPrty></SttlmPrty><SttlmTmReq></SttlmTmReq><AccptncDtTm></AccptncDtTm><ChrgBr>
  <InstdAmt></InstdAmt><XchgRate></XchgRate><ChrgsInf><Amt></Amt><Agt><FinInstnId></Agt></ChrgsInf><BldgNm></BldgNm>
  <TwnLctnNm></TwnLctnNm><DstrctNm></DstrctNm><CtrySubDvsn></CtrySubDvsn><Ctry><AdrLine></AdrLine><AdrLine>
  <Id><OrgId><AnyBIC></AnyBIC></OrgId></Id><Id><PrvtId><DtAndPlcOfBirth><BirthDt></BirthDt><CityOfBirth></CityOfBirth>
  <CtryOfBirth></CtryOfBirth></DtAndPlcOfBirth></PrvtId></Id><Othr><Id></Id><SchmeNm><Cd></SchmeNm></Othr></Id>
  <CtryOfRes></CtryOfRes><CtctDtls><PhneNb></PhneNb><EmailAdr></EmailAdr></CtctDtls><ClrSysMmbId><ClrSysId><Cd>
  </ClrSysId><MmbId></MmbId></ClrSysMmbId></FinInstnId><UltmtDbtr><Nm></UltmtDbtr><UltmtCdtr><Nm></UltmtCdtr>
  <InitgPty><Nm></InitgPty><IntrmyAgt1><FinInstnId></IntrmyAgt1><Purp><Cd></Cd></Purp><Strd><CdtrRefInf><Tp><CdOrPrtry>
  <Cd>SCOR</Cd></CdOrPrtry></Tp><Ref></Ref></CdtrRefInf></Strd></RmtInf><RfrdDocInf></RfrdDocInf><RfrdDocAmt>
  </RfrdDocAmt><AddtlRmtInf></AddtlRmtInf><UndrlygCstmrCdtTrf></UndrlygCstmrCdtTrf><RtrRsnInf><Orgtr></Orgtr><Rsn><Cd>
  </Rsn><AddtlInf></AddtlInf></RtrRsnInf><OrgnlTxRef></OrgnlTxRef><RtrChain></RtrChain>`.replace(/\s/g, ""),
);
const words = viewOf(dictionary);
const dictionaryBytes = dictionary.length;

/**
 * A reference is three bytes: `lead` plus the offset's upper four bits, its lower eight, and the length. With the
 * length 0, the second byte stands for itself.
 */
const lead = 0xf0;
const maxLength = 0xff;
/** How many times longer a payload can get. */
export const maxGrowth = 3;

const tagStart = 0x3c;
const tagEnd = 0x3e;
const quote = 0x22;
/** Markup is looked up by its first eight bytes. */
const keyBytes = 8;
const slotOf = (view: DataView, at: number) =>
  (Math.imul(view.getInt32(at, true), 0x9e3779b1) ^ Math.imul(view.getInt32(at + 4, true), 0x85ebca6b)) >>> 18;

/** The offset of the markup with each slot. An empty or shared slot costs only a comparison that fails. */
const offsets = new Uint16Array(1 << 14);
for (let at = dictionary.length - keyBytes; at >= 0; at--)
  if (dictionary[at] === tagStart || dictionary[at] === quote) offsets[slotOf(words, at)] = at;

/** Returns how many bytes from `from` on equal those at `offset` of the dictionary, up to the end of a tag or a key. */
function matchLength(view: DataView, from: number, end: number, offset: number): number {
  const limit = Math.min(maxLength, end - from, dictionaryBytes - offset);
  let length = 0;
  while (length + 4 <= limit && view.getInt32(from + length, true) === words.getInt32(offset + length, true))
    length += 4;
  while (length < limit && view.getUint8(from + length) === dictionary[offset + length]) length++;
  // What is left of a tag could not be looked up.
  while (length > 0 && dictionary[offset + length - 1] !== tagEnd && dictionary[offset + length - 1] !== quote)
    length--;
  return length;
}

/** Writes the content from byte `start` of `target` on, where `maxGrowth` times its length must be free. Returns where it ends. */
export function writeShortened(content: Uint8Array, target: Uint8Array, start: number): number {
  const view = viewOf(content);
  const end = content.length;
  let to = start;
  for (let from = 0; from < end;) {
    const byte = content[from]!;
    if ((byte === tagStart || byte === quote) && from + keyBytes <= end) {
      const offset = offsets[slotOf(view, from)]!;
      const length = matchLength(view, from, end, offset);
      if (length > 3) {
        target[to++] = lead | (offset >> 8);
        target[to++] = offset;
        target[to++] = length;
        from += length;
        continue;
      }
    }
    if (byte < lead) target[to++] = byte;
    else {
      target.set([lead, byte, 0], to);
      to += 3;
    }
    from++;
  }
  return to;
}

/** Returns the content that `writeShortened` was given. Other bytes give some content, and never throw. */
export function readShortened(stored: Uint8Array): Uint8Array {
  let size = 0;
  for (let at = 0; at < stored.length; at += stored[at]! < lead ? 1 : 3)
    size += (stored[at]! >= lead && stored[at + 2]) || 1;
  const content = Buffer.allocUnsafe(size);
  for (let at = 0, to = 0; at < stored.length;) {
    const first = stored[at++]!;
    if (first < lead) content[to++] = first;
    else {
      const second = stored[at++] ?? 0;
      const length = stored[at++] ?? 0;
      if (length === 0) content[to++] = second;
      const offset = ((first - lead) << 8) | second;
      for (let i = 0; i < length; i++) content[to++] = dictionary[offset + i] ?? 0;
    }
  }
  return asUint8Array(content);
}
