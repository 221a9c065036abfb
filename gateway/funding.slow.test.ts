/** A bank asks, a funder decides, and both are notified: on one chain, and with the bank in a shard. */

import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { PendingStatus_State, SubmitResponse_Outcome } from "../protocol/proto/validator/v1/validator_pb.js";
import { BANKS } from "./testing/directory-fixture.ts";
import { writeFundingRequest, writeRecall } from "./testing/follow-up-documents.ts";
import { asPrincipal, asSender, type Harness, harness, principal } from "./testing/harness.ts";
import { fetchChecked } from "./testing/openapi-client.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [bank, funder, , stranger] = BANKS;
const access = {
  [bank]: { principals: [principal("anna", ["enter"]), principal("ben", ["approve"])] },
  [funder]: {
    principals: [
      principal("carl", ["enter", "approve"], funder),
      principal("dora", ["enter"], funder),
      principal("emil", ["enter"], funder),
      principal("reader", ["read"], funder),
    ],
  },
};
const asFunder: Record<string, string> = { "x-institution": funder };
/** Only statements number their entries. */
const entriesIn = (xml: string) => xml.replaceAll(/<NtryRef>[^<]*<\/NtryRef>/g, "").match(/<Ntry>.*?<\/Ntry>/gs) ?? [];

function useFunder(it: Harness) {
  async function call(method: string, path: string, headers: Record<string, string> = asFunder) {
    const response = await fetchChecked(it.base + path, { method, headers });
    const body = await response.json();
    await it.allCaughtUp();
    return { ...body, http: response.status };
  }
  async function send(xml: string, headers: Record<string, string> = asSender, query = "") {
    const report = await (await it.post(xml, { ...headers, accept: "application/json" }, query)).json();
    await it.allCaughtUp();
    return report.payments?.[0] ?? report;
  }
  // A resend has the same bytes.
  const time = Date.now();
  const requestOf = (direction: "fund" | "defund", amount: string, reference: string, to: string = funder) =>
    writeFundingRequest(
      direction,
      to,
      { amount, reference, uetr: reference === "T2-0008" ? uetrAt(8) : "" },
      { id: `M-${reference}`, time },
    );
  return {
    call,
    send,
    requestOf,
    ask: (...request: Parameters<typeof requestOf>) => send(requestOf(...request)),
    async nameFunder(): Promise<void> {
      const account = { institution: funder, currency: "EUR" };
      await it.swarm.govern({ kind: "withdraw", ...account, amount: 1e12, reference: "OPENING" });
      await it.swarm.govern({ kind: "relimit", ...account, debitCap: 1_000_00 });
      await it.changePolicy({ kind: "configure-account", ...account, funding: true });
      await it.restart();
    },
    async balance(): Promise<number> {
      const { accounts } = await call("GET", "/accounts", asSender);
      return Number(accounts.find(({ currency }: { currency: string }) => currency === "EUR").balance);
    },
    /** A page ends soon after one chain's entries, without those of a slower chain. */
    async notified(bic: string, kind = "notification") {
      const entries: Awaited<ReturnType<Harness["feedOf"]>>[number][] = [];
      for (let from = "0"; ;) {
        const page = await (await it.get(`/institutions/${bic}/reports?from=${from}`, bic)).json();
        entries.push(...page.entries);
        if (!page.delayedChains) return entries.filter((entry) => entry.kind === kind);
        from = page.next;
      }
    },
  };
}

describe.each([
  ["on one chain", {}],
  ["with the bank in a shard", { shards: { p1: [bank] } }],
])("%s", (_, layout) => {
  const it = harness({ access, ...layout });
  const { call, send, requestOf, ask, nameFunder, balance, notified } = useFunder(it);

  test.each([
    ["fund", 600, ["CRDT", "DBIT"]],
    ["defund", -600, ["DBIT", "CRDT"]],
  ] as const)("a request to %s waits for the funder, who confirms it once", async (direction, change, sides) => {
    await nameFunder();
    const { institutions } = await call("GET", "/institutions", asSender);
    expect(institutions.map(({ funds }: { funds?: string[] }) => funds)).toEqual([
      undefined,
      ["EUR"],
      undefined,
      undefined,
    ]);
    const opening = await balance();
    expect(await send(requestOf(direction, "600.00", "T2-1"), asSender, "?dry-run")).toMatchObject({ status: "ACTC" });
    const { pendingId: id, ...answer } = await ask(direction, "600.00", "T2-1");
    expect(answer).toMatchObject({ status: "PDNG", pending: { waitsFor: "funder" } });
    expect(await ask(direction, "600.00", "T2-1")).toMatchObject({ pendingId: id });
    expect((await call("GET", "/pending", asSender)).payments).toMatchObject([{ pendingId: id, waitsFor: "funder" }]);
    expect((await call("GET", "/funding-requests")).requests).toMatchObject([
      { id, direction, bank, amount: "600.00", currency: "EUR", reference: "T2-1" },
    ]);
    const [request] = await notified(funder, "funding-request");
    expect(request).toMatchObject({ from: bank, xml: expect.stringMatching(new RegExp(`T2-1.*${bank}`)) });

    for (const bic of [bank, stranger]) {
      expect((await call("GET", "/funding-requests", { "x-institution": bic })).requests).toEqual([]);
      expect((await call("POST", `/funding-requests/${id}/confirm`, { "x-institution": bic })).http).toBe(404);
    }
    expect([await balance(), await notified(bank)]).toEqual([opening, []]);

    const confirmed = await call("POST", `/funding-requests/${request!.messageId}/confirm`);
    expect(confirmed).toMatchObject({ http: 200, id, status: "ACSC" });
    it.gateway.security.flushAll();
    expect(it.served.logged).toContainEqual(expect.objectContaining({ bank: funder, outcome: "submitted", ids: [id] }));
    await it.restart();
    expect(await call("POST", `/funding-requests/${id}/confirm`)).toEqual(confirmed);
    expect((await call("POST", `/funding-requests/${id}/refuse`)).http).toBe(409);
    await it.swarm.relayAll();
    await it.allCaughtUp();
    expect(await balance()).toBe(opening + change);
    expect((await it.statusOf("M-T2-1")).status).toBe("ACSC");
    for (const party of [asSender, asFunder])
      expect((await call("GET", "/payments?reference=T2-1", party)).payments).toMatchObject([
        { status: "ACSC", from: bank, to: funder, funding: direction },
      ]);
    for (const [at, bic] of [bank, funder].entries()) {
      const entries = (await notified(bic)).filter(({ xml }) => xml.includes("<EndToEndId>T2-1<"));
      expect(entries.map(({ xml }) => /600\.00<\/Amt><CdtDbtInd>(\w+)/.exec(xml)?.[1])).toEqual([sides[at]]);
    }
    expect(await it.feedOf(stranger, "", "reports")).toEqual([]);
  });

  test.each(["fund", "defund"] as const)("only its funder finds a request to %s by its UETR", async (direction) => {
    await nameFunder();
    const { pendingId } = await ask(direction, "5.00", "T2-0008");
    const path = `/payments/${uetrAt(8)}`;
    const search = async (headers = asFunder) =>
      (await call("GET", `/payments?reference=${uetrAt(8)}&type=camt.050`, headers)).payments;
    expect((await call("GET", "/pending")).payments).toMatchObject([{ uetr: uetrAt(8), endToEndId: "T2-0008" }]);
    expect(await call("GET", path)).toMatchObject({ status: "PDNG", from: bank, uetr: uetrAt(8) });
    expect(await search()).toMatchObject([{ status: "PDNG", pendingId, funding: direction, amount: "5.00" }]);

    await call("POST", `/funding-requests/${pendingId}/confirm`);
    const timeline = ["received", "awaits-funder", "settled"].map((event) => ({ event }));
    expect(await call("GET", path)).toMatchObject({ status: "ACSC", from: bank, timeline });
    expect(await search()).toMatchObject([{ status: "ACSC" }]);
    const asStranger = { "x-institution": stranger };
    expect([(await call("GET", path, asStranger)).http, await search(asStranger)]).toEqual([404, []]);
  });

  test("its bank is notified although the hub is slower than its home", async () => {
    await nameFunder();
    await send(writeFile());
    await call("POST", `/funding-requests/${(await ask("fund", "5.00", "T2-1")).pendingId}/confirm`);
    await it.restart();
    // This outlasts the time for which a page with entries waits for other chains.
    it.swarm.forgePrivate = (content) => delay(400, content);
    expect(await notified(bank)).toMatchObject([{ xml: expect.stringContaining("<EndToEndId>T2-1<") }]);
  });

  test("a request whose last block is about to settle is not denied, since it may be booked", async () => {
    await nameFunder();
    const { pendingId: id } = await ask("fund", "1.00", "A");
    it.swarm.scriptAll({
      async findPending(_, truth) {
        const { settledHeight } = await truth();
        return { settledHeight, statuses: [{ state: PendingStatus_State.PENDING }] };
      },
    });
    expect((await call("POST", `/funding-requests/${id}/confirm`)).http).toBe(503);
  });

  test("a confirmation that validators turn away is not called ended, since an earlier one may yet be booked", async () => {
    await nameFunder();
    const { pendingId: id } = await ask("fund", "1.00", "A");
    it.swarm.scriptAll({ submit: () => ({ outcome: SubmitResponse_Outcome.REFUSED, reasonCode: "DS17" }) });
    expect((await call("POST", `/funding-requests/${id}/confirm`)).http).toBe(503);
  });

  test("a request that is booked in a block which the gateway lacks is not denied by validators that lag too", async () => {
    await nameFunder();
    const { pendingId: id } = await ask("fund", "1.00", "A");
    it.swarm.scriptAll({
      async findPending(_, truth) {
        const height = (await truth()).settledHeight + 1_000n;
        return { settledHeight: height, statuses: [{ state: PendingStatus_State.RESOLVED, height, code: 0 }] };
      },
    });
    expect((await call("POST", `/funding-requests/${id}/confirm`)).http).toBe(503);
  });

  test("a request is refused, is above the limit, or names no funder", async () => {
    await nameFunder();
    const [refused, large] = [await ask("fund", "1.00", "A"), await ask("fund", "1000.01", "B")];
    expect(await call("POST", `/funding-requests/${refused.pendingId}/refuse`)).toMatchObject({ status: "RJCT" });
    expect(await call("POST", `/funding-requests/${large.pendingId}/confirm`)).toMatchObject({
      http: 409,
      detail: expect.stringContaining("above the funder's limit"),
    });
    await ask("fund", "1.00", "T2-0008");
    const recall = writeRecall({ uetr: uetrAt(8), messageId: "M-T2-0008", version: "camt.050.001.05" }, { to: funder });
    expect(await send(recall)).toMatchObject({ status: 404, detail: expect.stringContaining("NOOR") });
    await ask("fund", "1.00", "C", stranger);
    await ask("defund", "1.00", "D", stranger);
    const reports = await Promise.all([..."ABCD"].map((reference) => it.statusOf(`M-${reference}`)));
    expect(reports.map(({ payments }) => payments[0]!.reason?.code)).toEqual(["MS03", "AM21", "AGNT", "AG03"]);
    expect(await notified(bank)).toEqual([]);
  });

  test.each(["fund", "defund"] as const)("a request to %s needs a second person on each side", async (direction) => {
    await nameFunder();
    for (const bic of [bank, funder])
      await it.changePolicy({ kind: "set-controls", bic, controls: { approveEntries: true } });
    const { pendingId: id } = await send(requestOf(direction, "5.00", "T2-2"), asPrincipal("anna"));
    const confirm = (name: string) => call("POST", `/funding-requests/${id}/confirm`, asPrincipal(name, funder));
    expect([(await call("GET", "/funding-requests")).requests, (await confirm("carl")).http]).toEqual([[], 404]);
    const first = await call("GET", "/approvals", asPrincipal("ben"));
    const second = first.next ? await call("GET", `/approvals?after=${first.next}`, asPrincipal("ben")) : { holds: [] };
    expect([...first.holds, ...second.holds]).toMatchObject([
      { pendingId: id, funding: direction, [direction === "fund" ? "fromAccount" : "toAccount"]: `funder ${funder}` },
    ]);
    expect(await call("POST", `/approvals/${id}/approve`, asPrincipal("ben"))).toMatchObject({
      outcome: "awaits-funder",
    });

    const answers = [];
    for (const name of ["reader", "dora", "dora", "emil"]) answers.push((await confirm(name)).http);
    expect(answers).toEqual([403, 202, 202, 202]);
    expect(await confirm("carl")).toMatchObject({ http: 200, status: "ACSC", by: ["dora", "carl"] });
  });
});

describe("notifications", () => {
  const it = harness({ access });
  const { call, ask, nameFunder, notified } = useFunder(it);
  const account = { institution: bank, currency: "EUR" };

  test("each has the entry that the statement has, and the archive serves it again", async () => {
    await nameFunder();
    const long = `<${"long ".repeat(11)}&>`;
    await it.swarm.govern({ kind: "withdraw", ...account, amount: 900_00, reference: "T2-0007" });
    await it.swarm.govern({ kind: "fund", ...account, amount: 1_00, reference: long });
    await call("POST", `/funding-requests/${(await ask("fund", "5.00", "T2-0008")).pendingId}/confirm`);
    const [entries, atFunder] = [await notified(bank), await it.feedOf(funder, "", "reports")];
    expect(entries.map(({ name, xml }) => [name, /<EndToEndId>(.*?)</.exec(xml)?.[1]])).toEqual([
      ["camt.054.001.08", "T2-0007"],
      ["camt.054.001.08", undefined],
      ["camt.054.001.08", "T2-0008"],
    ]);
    expect(entries[1]!.xml).toContain(`reference &lt;${"long ".repeat(11)}&amp;&gt;</AddtlNtryInf>`);

    const archived = it.swarm.validator.services.horizon();
    const archive = await it.swarm.startArchive();
    it.swarm.validator.keptFrom = archived.height + 1;
    await it.swarm.pass();
    await it.restart(archive.settings);
    expect([await notified(bank), await it.feedOf(funder, "", "reports")]).toEqual([entries, atFunder]);
    const report = await (await it.get("/accounts/EUR/report")).text();
    expect(entriesIn(report)).toEqual(entries.flatMap(({ xml }) => entriesIn(xml)));
    const rest = await it.feedOf(bank, `?from=${entries[0]!.cursor}`, "reports");
    expect(rest[0]).toEqual(entries[1]);
  });

  test("one for an account that has just been opened waits for the directory", async () => {
    await it.swarm.govern({ kind: "open-account", account: { ...account, name: "reserve", openingBalance: 0 } });
    await it.swarm.govern({ kind: "fund", ...account, name: "reserve", amount: 1_00, reference: "T2-0009" });
    const [entry] = await it.feedOf(bank, "?wait=20", "reports");
    expect(entry!.xml).toContain("<EndToEndId>T2-0009<");
  });
});
