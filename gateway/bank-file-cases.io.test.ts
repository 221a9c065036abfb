/**
 * Runs files as banks send them and compares the outcomes with `cases/README.md`, which also says what would be right.
 * `npx vitest run gateway/bank-file-cases -u` writes that file again.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness } from "./testing/harness.ts";

const it = harness({ time: Date.UTC(2026, 11, 20), startsGateway: false });

/** The time of the test: five seconds after the creation time of most files. */
const NOW = Date.UTC(2026, 11, 21, 0, 10, 5);

interface Outcome {
  readonly file: string;
  /** Status of the answer to the sender, and its reasons in order. */
  readonly answer: string;
  readonly status: string;
  readonly reasons: readonly { readonly code: string; readonly text: string }[];
  /** Number of payments that moved money. */
  readonly settled: number;
  readonly delivered: string;
}

interface Case {
  readonly files: readonly string[];
  readonly sender?: string;
  /** ms since the Unix epoch; `NOW` by default. */
  readonly sentAt?: number;
  readonly situation: string;
  readonly right: string;
  readonly isRight: (...outcomes: Outcome[]) => boolean;
}

const settles = (...outcomes: Outcome[]): boolean => outcomes.every(({ settled }) => settled === 1);
const refused =
  (code: string, element: string) =>
  ({ settled, reasons }: Outcome): boolean =>
    settled === 0 && reasons[0]?.code === code && reasons[0].text.startsWith(`${element}:`);
const deliversAgents = ({ settled, file, delivered }: Outcome): boolean =>
  settled === 1 && file.match(/<(\w+Agt)>.*?<\/\1>/g)!.every((agent) => delivered.includes(agent));
const payment = "CdtTrfTxInf[1]";

const cases: readonly Case[] = [
  {
    files: ["01-sct-inst"],
    sentAt: Date.UTC(2026, 11, 20, 23, 10, 5),
    situation: "an instant payment, five seconds after its acceptance",
    right: "settled or rejected by the scheme's deadline",
    isRight: settles,
  },
  {
    files: ["01b-sct-inst-an-hour-late"],
    situation: "another one, an hour after its acceptance",
    right: "refused with TM01",
    isRight: refused("TM01", `${payment}/AccptncDtTm`),
  },
  {
    files: ["02-branch-bic-creditor"],
    situation: "the creditor's branch has a BIC of its own",
    right: "settles for the participant behind it",
    isRight: settles,
  },
  {
    files: ["03-indirect-participant"],
    situation: "a small bank behind a large one",
    right: "settles for the participant behind it",
    isRight: settles,
  },
  {
    files: ["04-fednow-routing-numbers"],
    situation: "agents by US routing numbers",
    right: "settles for the participants behind them",
    isRight: settles,
  },
  {
    files: ["06-cover-method"],
    situation: "the cover moves elsewhere",
    right: "refused by name",
    isRight: refused("AG03", "GrpHdr/SttlmInf/SttlmMtd"),
  },
  {
    files: ["08-70-invoices"],
    situation: "remittance of 70 invoices, 18 kB, beside a short payment",
    right: "both settle",
    isRight: ({ settled }) => settled === 2,
  },
  {
    files: ["09a-date-next-week"],
    situation: "settlement date next week",
    right: "accepted, and not settled before that day",
    isRight: ({ status, settled }) => status === "PDNG" && settled === 0,
  },
  {
    files: ["09b-date-last-year"],
    situation: "settlement date last year",
    right: "refused with DT05",
    isRight: refused("DT05", `${payment}/IntrBkSttlmDt`),
  },
  {
    files: ["10a-expired-group-v13"],
    situation: "its expiry has passed",
    right: "refused with TM01",
    isRight: refused("TM01", "GrpHdr/XpryDtTm"),
  },
  {
    files: ["11a-copy-for-information"],
    situation: "the header says COPY: for information",
    right: "nothing is executed, and the sender is told so",
    isRight: ({ settled, answer }) => settled === 0 && answer.includes("copy"),
  },
  {
    files: ["11b-datapdu-related"],
    situation: "the header names the header of another message (`Rltd`)",
    right: "settles",
    isRight: settles,
  },
  {
    files: ["13-signed-supplement"],
    situation: "signed supplementary data with prefixed attributes",
    right: "delivered as it came",
    isRight: ({ file, delivered }) => delivered.includes(/<Envlp>.*<\/Envlp>/.exec(file)?.[0] ?? "none"),
  },
  {
    files: ["20a-old-bic-element-v08"],
    situation: "an element of an older version",
    right: "refused with CH17",
    isRight: refused("CH17", `${payment}/DbtrAgt/FinInstnId/BIC`),
  },
  {
    files: ["20b-unknown-element"],
    situation: "an unknown element",
    right: "refused with CH17",
    isRight: refused("CH17", `${payment}/Cdtr/ShoeSize`),
  },
  {
    files: ["20c-charge-bearer-unknown"],
    situation: "an unknown code",
    right: "refused with CH16",
    isRight: refused("CH16", `${payment}/ChrgBr`),
  },
  {
    files: ["20e-ustrd-200"],
    situation: "a text of 200 characters where 140 are allowed",
    right: "refused with CH16",
    isRight: refused("CH16", `${payment}/RmtInf/Ustrd`),
  },
  {
    files: ["20g-elements-out-of-order"],
    situation: "an address before its name",
    right: "refused with CH17",
    isRight: refused("CH17", `${payment}/Cdtr/Nm`),
  },
  {
    files: ["21l-unstructured-address-only"],
    situation: "an unstructured address alone, under no market's rules",
    right: "settles",
    isRight: settles,
  },
  {
    files: ["21m-sct-inst-unstructured-address"],
    situation: "the same in an instant payment of SEPA",
    right: "settles: the EPC has withdrawn the end date of 15 November 2026",
    isRight: settles,
  },
  {
    files: ["22a-v02-first", "22b-v02-again-new-msgid"],
    situation: "the same TxId without a UETR, under a new message id",
    right: "the second is a duplicate",
    isRight: (first, second) => settles(first) && second.settled === 0 && second.reasons[0]?.code === "DU03",
  },
  {
    files: ["30-sic-namespace"],
    situation: "the namespace of Swiss interbank clearing",
    right: "settles",
    isRight: settles,
  },
  {
    files: ["31a-iban-pk-letters"],
    situation: "a Pakistani IBAN with letters in the account",
    right: "settles",
    isRight: settles,
  },
  {
    files: ["40a-inst-no-uetr-first", "40b-inst-no-uetr-again-new-msgid"],
    situation: "the same in version 08",
    right: "the second is a duplicate",
    isRight: (first, second) => settles(first) && second.settled === 0 && second.reasons[0]?.code === "DU03",
  },
  {
    files: ["50a-return-pacs004"],
    sender: "QSWDSESSXXX",
    situation: "a return (pacs.004)",
    right: "settles, and is delivered as a return",
    isRight: ({ settled, delivered }) => settled === 1 && delivered.includes("<RtrId>R-1<"),
  },
  {
    files: ["50b-status-request-pacs028"],
    situation: "a status request (pacs.028) for the first file",
    right: "the report that stands now",
    isRight: ({ answer }) => answer.includes("<OrgnlMsgId>C01</OrgnlMsgId>") && answer.includes("<TxSts>ACSC</TxSts>"),
  },
  {
    files: ["60a-end-to-end-36-chars"],
    situation: "an EndToEndId of 36 characters",
    right: "refused with CH16, by a report that does not quote it",
    isRight: (one) => refused("CH16", `${payment}/PmtId/EndToEndId`)(one) && !one.answer.includes("E".repeat(36)),
  },
  {
    files: ["60b-created-30-february"],
    situation: "created on 30 February",
    right: "refused with DT01, by a report that does not quote it",
    isRight: (one) => refused("DT01", "GrpHdr/CreDtTm")(one) && !one.answer.includes("2026-02-30"),
  },
  {
    files: ["60c-one-good-one-uppercase-uetr"],
    situation: "a good payment, and one with its UETR in upper case",
    right: "the good one settles, by a report that does not quote the other's UETR",
    isRight: ({ status, settled, answer }) =>
      status === "PART" && settled === 1 && !/<OrgnlUETR>[^<]*[A-F]/.test(answer),
  },
  {
    files: ["70a-first-try", "70b-resent-marked-duplicate"],
    situation: "a bank heard nothing and sends the document again, its header marked as a duplicate",
    right: "the first answer again",
    isRight: (first, second) => settles(first) && second.answer === first.answer,
  },
  {
    files: ["80-foreign-debtor-agent"],
    situation: "the debtor's agent is abroad",
    right: "settles between instructing and instructed agent, and is delivered with all agents",
    isRight: deliversAgents,
  },
  {
    files: ["81-foreign-creditor-agent"],
    situation: "the creditor's agent is abroad, the others have US routing numbers",
    right: "settles between instructing and instructed agent, and is delivered with all agents",
    isRight: deliversAgents,
  },
  {
    files: ["82-two-banks-one-account"],
    situation: "a small bank pays its sponsor's customer",
    right: "settles and is delivered",
    isRight: deliversAgents,
  },
  {
    files: ["83-fednow-ten-minutes-late"],
    situation: "a FedNow payment, ten minutes old",
    right: "refused after 20 s",
    isRight: refused("TM01", "GrpHdr/CreDtTm"),
  },
  {
    files: ["84-sct-inst-in-the-eighth-second"],
    situation: "an instant payment of SEPA, 7.2 s old",
    right: "refused after 7 s",
    isRight: refused("TM01", `${payment}/AccptncDtTm`),
  },
  {
    files: ["85-header-from-another-bank"],
    situation: "the header is from another participant",
    right: "refused with AGNT",
    isRight: refused("AGNT", "AppHdr/Fr"),
  },
  {
    files: ["86-blank-creditor-name"],
    situation: "a SEPA creditor's name is a space",
    right: "refused: nobody can screen it",
    isRight: refused("CH21", `${payment}/Cdtr/Nm`),
  },
  {
    files: ["87-name-of-139-characters"],
    situation: "a SEPA creditor's name has 139 characters",
    right: "refused: SEPA admits 70",
    isRight: refused("CH16", `${payment}/Cdtr/Nm`),
  },
];

test("banks' files get the responses in the table, which marks those that are not yet correct", async () => {
  let now = NOW;
  await it.start({}, undefined, () => now);
  const rows: string[] = [];
  for (const { files, sender = "QSWADEFFXXX", sentAt = NOW, situation, right, isRight } of cases) {
    now = sentAt;
    const outcomes: Outcome[] = [];
    for (const name of files) outcomes.push(await send(name, sender, now));
    const verdict = isRight(...outcomes) ? "yes" : "**no**";
    const answers = outcomes.map(formatOutcome).join("<br>");
    rows.push(
      `| ${files.map((name) => `[${name}](${name}.xml)`).join("<br>")} | ${situation} | ${answers} | ${right} | ${verdict} |`,
    );
  }
  await expect(`${INTRODUCTION}${rows.join("\n")}\n`).toMatchFileSnapshot("cases/README.md");
});

const INTRODUCTION = `# Files as banks send them

Situations of public bug reports, samples and rulebooks, with invented names and accounts; each stands for its kind. \`gateway/bank-file-cases.io.test.ts\` sends them and writes this table.

| file | situation | answer | right would be | is it |
|---|---|---|---|---|
`;

/** Sends a file at this time, ms since the Unix epoch. */
async function send(name: string, sender: string, now: number): Promise<Outcome> {
  const file = readFileSync(join(import.meta.dirname, "cases", `${name}.xml`), "utf8");
  const before = await it.swarm.pass(now);
  const response = await it.post(file, { "x-institution": sender });
  const answer = await response.text();
  await it.caughtUp();
  const entries = (await Promise.all(BANKS.map((bic) => it.feedOf(bic)))).flat();
  return {
    file,
    answer,
    status: /<GrpSts>(\w+)/.exec(answer)?.[1] ?? `${response.status}`,
    reasons: [...answer.matchAll(/<Cd>(\w+)<\/Cd><\/Rsn><AddtlInf>([^<]*)/g)].map(([, code = "", text = ""]) => ({
      code,
      text,
    })),
    settled: it.gateway.recent
      .from(before.height)
      .flatMap(({ messages }) => messages)
      .reduce((sum, message) => sum + message.settled, 0),
    delivered: entries
      .filter(({ height }) => height > before.height)
      .map(({ xml }) => xml)
      .join(""),
  };
}

/** Formats an outcome for a cell of the table. */
function formatOutcome({ status, reasons, answer }: Outcome): string {
  const why = reasons.map(({ code, text }) => ` ${code} ${text}`).join(",");
  return status === "400" || status === "200" ? (/<RsnDesc>([^<]*)/.exec(answer)?.[1] ?? status) : `${status}${why}`;
}
