/** What a bank's profile changes in the documents that it gets. */
import { expect, onTestFinished, test, vi } from "vitest";
import { profileNames } from "../../protocol/schemes/releases.ts";
import { SAMPLE_UETR, sample } from "../testing/sample-documents.ts";
import { BUILT_IN_RELEASES } from "./built-in-releases.ts";
import { writeMessage } from "./envelope.ts";
import { postingNotice } from "./messages/posting-status.ts";
import { reportOutput, writeDelivery } from "./output.ts";
import type { IdProfile } from "./payment-ids.ts";
import { parseCreditTransfer } from "./reader/parser.ts";
import { REASONS } from "./reason-codes.ts";
import { createRulebook, profileOf } from "./rulebook.ts";
import type { SettledPayment } from "./writers/delivery.ts";

type Bank = Pick<IdProfile, "profile" | "rulebook">;

const recipient = (bank: Bank) => ({ profile: profileOf(bank)!, agent: "QSWADEFFXXX" });

function rejection(bank: Bank, code: string, version = "pacs.008.001.08"): string {
  const references = { instructionId: undefined, endToEndId: "E", transactionId: "T", uetr: SAMPLE_UETR };
  const original = { messageId: "M", creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined };
  const transactions = [{ ...references, status: "RJCT", reason: { code, message: "why" } }] as const;
  const report = { messageId: "S", time: 0, version, original, status: "RJCT", reasons: [], transactions } as const;
  return [...reportOutput(report, recipient(bank)).xml].join("");
}

const reasonIn = (xml: string) => /<Rsn><Cd>(\w+)<\/Cd><\/Rsn><AddtlInf>([^<]*)/.exec(xml)?.slice(1).join(": ");
const namesIn = (xml: string) => Array.from(xml.matchAll(/xsd:([\w.]+)"/g), ([, name]) => name);

test.each([
  ["SCTInst", "AM04", "AM23: AM04 why"],
  ["SCTInst", "AC04", "AC04: why"],
  ["SCTInst", "NARR", "MS03: NARR why"],
  ["T2", "AM04", "AM04: why"],
] as const)("under the profile %s, %s is reported as %s", (profile, code, expected) => {
  expect(reasonIn(rejection({ profile }, code))).toBe(expected);
});

test("SCT Inst gets no reason outside its list, and no code is replaced twice", () => {
  const list = BUILT_IN_RELEASES.profiles[0]!.rules.reasonCodes!;
  const reported = Object.keys(REASONS).map((code) => reasonIn(rejection({ profile: "SCTInst" }, code))?.slice(0, 4));
  expect(list.map(({ code }) => code)).toEqual(expect.arrayContaining(reported));
  const named = list.flatMap((one) => [one.code, ...("replaces" in one ? one.replaces : [])]);
  expect(new Set(named).size).toBe(named.length);
});

test("a release's list of reasons applies to proprietary ones too", () => {
  const rules = { reasonCodes: [{ code: "E990", replaces: ["AM04"] }] };
  const rulebook = createRulebook({ profiles: [{ scheme: "Fedwire", release: "next", source: "a test", rules }] });
  expect(rejection({ profile: "Fedwire", rulebook }, "AM04")).toContain("<Prtry>E990</Prtry></Rsn><AddtlInf>AM04 why<");
});

test("a rejection that follows ACWP has a reason of the receiver's scheme", () => {
  const posting = {
    uetr: SAMPLE_UETR,
    documentId: "STATUS-1",
    name: "",
    payer: "",
    fields: undefined,
    status: "RJCT",
  };
  const { version, transactions } = postingNotice({ ...posting, reasonCode: "AC03" }, 0);
  const fields = { parties: transactions[0]!.parties };
  const payments = [{ version, fields, instructingAgent: "", instructedAgent: "" } as SettledPayment];
  const { xml } = writeDelivery({ messageId: "D", time: 0, payments }, recipient({ profile: "SCTInst" }));
  expect(reasonIn([...xml].join(""))).toBe("AC01: AC03");
});

test("T2 has the versions of its release of June 2026", () => {
  expect(namesIn(rejection({ profile: "T2" }, "AM04", "camt.050.001.07"))).toEqual([
    "head.001.001.04",
    "camt.025.001.07",
  ]);
});

test("a profile's release applies from its day on", () => {
  const release = { scheme: "FedNow", release: "next", source: "a test", from: "2027-11-15" } as const;
  const rulebook = createRulebook({ profiles: [{ ...release, rules: { headerVersion: "head.001.001.04" } }] });
  onTestFinished(() => void vi.useRealTimers());
  const headers = ["2027-11-14T23:59:59.999Z", "2027-11-15T00:00:00Z"].map((time) => {
    vi.setSystemTime(time);
    return namesIn(rejection({ profile: "FedNow", rulebook }, "AM04"))[0];
  });
  expect(headers).toEqual(["head.001.001.02", "head.001.001.04"]);
});

test.each(profileNames)("the gateway reads every identifier that the profile %s writes", (profile) => {
  const body = /<Document[^>]*>(.*)<\/Document>/s.exec(sample("first-payment"))![1]!;
  const message = { version: "pacs.008.001.08", messageId: "M-1", time: Date.now(), body: [body] };
  const written = [...writeMessage(message, recipient({ profile }))].join("");
  // A bank's answer goes to the address that the header came from.
  const answer = written.replace(/<Fr>(.*)<\/Fr><To>(.*)<\/To>/, "<Fr>$2</Fr><To>$1</To>");
  for (const xml of [written, answer])
    expect(parseCreditTransfer(Buffer.from(xml))).toMatchObject({ kind: "parsed", transfer: { findings: [] } });
});
