import { X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import { issueCertificate, makeAuthority } from "../testing/certificates.ts";
import { bundleDeadlines, chainDeadlines, Sightings } from "./certificate-deadlines.ts";
import { type Deadline, deadlineLines, deadlineSamples } from "./deadlines.ts";

const [hour, day] = [3_600_000, 86_400_000];
const holder = { kind: "bank-system", party: "A", name: "payments" } as const;
const lasting = (days: number, more: Partial<Deadline> = {}): Deadline => ({
  ...holder,
  from: 0,
  until: days * day,
  ...more,
});
const daysOf = (...deadlines: Deadline[]) => deadlineSamples(deadlines, 0).map(({ value }) => value / 86_400);

test("the notice is weeks, but begins only after an issuer would have renewed a short-lived certificate", () => {
  expect(daysOf(lasting(365))).toEqual([335, 358, 365]);
  expect(daysOf(lasting(16))).toEqual([12, 15, 16]);
  expect(daysOf(lasting(365, { kind: "bank-person" }))).toEqual([335, 365]);
});

test("a party with a thousand deadlines gets six series, and hides neither its most urgent one nor another's", () => {
  const many = Array.from({ length: 1_000 }, (_, at) => lasting(400 + at, { name: `system-${at}` }));
  const brief = lasting(380, { name: "brief", from: 379 * day });
  const samples = deadlineSamples([...many, brief, lasting(5_000, { party: "B" })], 0);
  expect(samples).toHaveLength(9);
  const names = new Set(samples.map(({ labels }) => `${labels.party} ${labels.name}`));
  expect([...names]).toEqual(["A system-0", "A brief", "B payments"]);
});

const namesOn = (today: number, deadlines: readonly Deadline[]) =>
  new Set(deadlineSamples(deadlines, today * day).map(({ labels }) => labels.name));

test("a certificate that is left to expire hides none that is due, nor the next", () => {
  const all = [
    lasting(365, { name: "legacy" }),
    lasting(366),
    lasting(500, { name: "next" }),
    lasting(600, { name: "later" }),
  ];
  for (const today of [340, 360, 370]) expect(namesOn(today, all)).toEqual(new Set(["legacy", "payments", "next"]));
});

test("a thousand that are due have a bounded number of series, and each has them when it reaches a stage", () => {
  const many = Array.from({ length: 1_000 }, (_, at) => lasting(400 + at / 8, { name: `system-${at}` }));
  for (const today of [420, 443, 450]) {
    const names = namesOn(today, many);
    expect(names.size).toBe(33);
    expect(names).toContain("system-400");
  }
});

test("a name cannot break out of its label", () => {
  expect(deadlineLines([lasting(1, { name: 'a"\n\\' })], 0).at(-1)).toContain('name="a\\"\\n\\\\",stage');
});

test("a chain has the deadlines of its leaf, its intermediate and its root, and of no other authority", async () => {
  const [root, other] = [await makeAuthority("CN=root"), await makeAuthority("CN=other")];
  const intermediate = await makeAuthority("CN=intermediate", root);
  const leaf = await issueCertificate(intermediate, "CN=leaf");
  const cert = `${leaf.cert}\n${intermediate.cert}`;
  const untils = [leaf, intermediate, root].map((each) => new X509Certificate(each.cert).validToDate.getTime());
  expect(chainDeadlines(holder, { cert, ca: `${other.cert}\n${root.cert}` }).map(({ until }) => until)).toEqual(untils);
  expect(chainDeadlines(holder, { cert, ca: other.cert })).toHaveLength(2);
});

test("each authority of a bundle has a deadline and a name of its own, even beside a successor with its subject", async () => {
  const both = [await makeAuthority("CN=root"), await makeAuthority("CN=root")];
  const expected = both.map(({ cert }) => {
    const { fingerprint256, validToDate } = new X509Certificate(cert);
    const start = fingerprint256.replaceAll(":", "").toLowerCase().slice(0, 8);
    return { name: `payments/${start}`, until: validToDate.getTime() };
  });
  expect(bundleDeadlines(holder, both.map(({ cert }) => cert).join("\n"))).toMatchObject(expected);
});

test("what is unreadable has expired", () => {
  expect(daysOf(...chainDeadlines(holder, { cert: "not PEM" }))).toEqual([0, 0, 0]);
  expect(daysOf(...bundleDeadlines(holder, ""))).toEqual([0, 0, 0]);
});

describe("of the certificates that one holder shows", () => {
  const [old, renewed] = [lasting(365), lasting(700)];

  test("the first to expire counts while it is in use, and its successor an hour later", () => {
    const sightings = new Sightings();
    sightings.note(renewed, 0);
    sightings.note(old, 1);
    sightings.note(renewed, hour);
    expect(sightings.list(hour)).toEqual([old]);
    sightings.note(renewed, 2 * hour);
    expect(sightings.list(2 * hour)).toEqual([renewed]);
  });

  test("none is kept after a silent week, or once the holder is revoked", () => {
    const sightings = new Sightings();
    sightings.note(old, 0);
    expect([sightings.list(7 * day), sightings.list(8 * day)]).toEqual([[old], []]);
    sightings.note(old, 0);
    expect([sightings.list(0, () => false), sightings.list(0)]).toEqual([[], []]);
  });
});
