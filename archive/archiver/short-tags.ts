/**
 * Shortens the XML tags and JSON keys of a private payload to two bytes each, which nearly halves a usual one. Unlike
 * Zstandard it costs nothing to start, so it suits the payloads that are read one by one. Any bytes come back unchanged.
 */

import { asUint8Array } from "../../protocol/codec/binary-reader-writer.ts";

const elements = `Nm PstlAdr StrtNm BldgNb BldgNm Flr PstBx Room PstCd TwnNm TwnLctnNm DstrctNm CtrySubDvsn Ctry AdrLine
  Id IBAN Othr SchmeNm Cd Prtry Issr Tp OrgId PrvtId AnyBIC LEI DtAndPlcOfBirth BirthDt CityOfBirth CtryOfBirth CtryOfRes
  CtctDtls PhneNb EmailAdr Prxy Ccy Pty Agt FinInstnId BICFI ClrSysMmbId ClrSysId MmbId Dbtr DbtrAcct DbtrAgt DbtrAgtAcct
  Cdtr CdtrAcct CdtrAgt CdtrAgtAcct UltmtDbtr UltmtCdtr InitgPty IntrmyAgt1 PrvsInstgAgt1 InstgAgt InstdAgt RmtInf Ustrd
  Strd CdtrRefInf CdOrPrtry Ref RfrdDocInf RfrdDocAmt Nb RltdDt AddtlRmtInf Purp CtgyPurp PmtTpInf SvcLvl LclInstrm
  InstrPrty ChrgBr ChrgsInf Amt InstdAmt XchgRate AccptncDtTm SttlmPrty SttlmTmReq SttlmInf SttlmMtd ClrSys RgltryRptg
  InstrForCdtrAgt InstrInf UndrlygCstmrCdtTrf RtrRsnInf Rsn Orgtr AddtlInf OrgnlTxRef RtrChain`.split(/\s+/);
const keys =
  `version messageId instructionId endToEndId transactionId instructingAgent instructedAgent paymentType terms
  parties statedUetr groupDetails creationTime filePayments fileParts fileDate fingerprint enteredBy`.split(/\s+/);

/** Archives store a phrase's number, so this list is part of their format: add phrases only at its end, up to 255. */
const phrases = [...elements.flatMap((name) => [`<${name}>`, `</${name}>`]), ...keys.map((key) => `"${key}":`)].map(
  (phrase) => Buffer.from(phrase),
);

/** The byte before a phrase's number. With the number `itself`, it stands for itself. */
const marker = 0xff;
const itself = 0xff;

/** A trie of 128 places for each node. A place has 0, the start of the next node, or the complement of a phrase's number. */
const trie = new Int32Array(128 * phrases.reduce((nodes, { length }) => nodes + length, 1));
let used = 128;
for (const [number, phrase] of phrases.entries()) {
  let node = 0;
  for (const byte of phrase.subarray(0, -1)) {
    if (trie[node + byte] === 0) {
      trie[node + byte] = used;
      used += 128;
    }
    node = trie[node + byte]!;
  }
  trie[node + phrase.at(-1)!] = ~number;
}

/** Writes the content from byte `start` of `target` on, where twice its length must be free. Returns where it ends. */
export function writeShortened(content: Uint8Array, target: Uint8Array, start: number): number {
  let to = start;
  for (let from = 0; from < content.length;) {
    const first = content[from++]!;
    let next = from;
    let node = first < 128 ? trie[first]! : 0;
    while (node > 0) node = next < content.length && content[next]! < 128 ? trie[node + content[next++]!]! : 0;
    if (node < 0) {
      target[to++] = marker;
      target[to++] = ~node;
      from = next;
    } else {
      target[to++] = first;
      if (first === marker) target[to++] = itself;
    }
  }
  return to;
}

const meanings = Array.from({ length: 256 }, (_, number) => phrases[number] ?? Uint8Array.of(marker));

/** Returns the content that `writeShortened` was given. */
export function readShortened(stored: Uint8Array): Uint8Array {
  let length = 0;
  for (let at = 0; at < stored.length; at++) length += stored[at] === marker ? meanings[stored[++at] ?? 0]!.length : 1;
  const content = Buffer.allocUnsafe(length);
  for (let at = 0, to = 0; at < stored.length; at++)
    if (stored[at] !== marker) content[to++] = stored[at]!;
    else for (const byte of meanings[stored[++at] ?? 0]!) content[to++] = byte;
  return asUint8Array(content);
}
