/** Single payments are signed by the key that banks named as their delegate. */
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { beforeEach, expect, test, vi } from "vitest";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { seedSigner } from "../../lib/keys/signer.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  creditBundle,
  creditTransfer,
  messageSignedBytes,
} from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { message as ledgerMessage, testChain } from "../../protocol/ledger/testing/chain.ts";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";
import { SubmitResponse_Outcome as Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { delegateSeed } from "../testing/directory-fixture.ts";
import { harness, statusesIn, until } from "../testing/harness.ts";
import { type TestFile, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness({ startsGateway: false });
const delegated = () => ({ delegateKeyFile: join(it.folder, "delegate"), submitTimeoutMs: 20_000 });
const start = (more = {}) => it.start({ ...delegated(), ...more });

beforeEach(() => start());

const isBundle = (message: Uint8Array): boolean => {
  const checked = checkMessage(message);
  return checked.kind === "ok" && checked.value.header.kind === creditBundle;
};
const notDelegated = { outcome: Outcome.REFUSED, reasonCode: "DS0H", reason: "no" };
const usedBefore = { outcome: Outcome.REFUSED, reasonCode: "DU01", reason: "another message has this message id" };
const submitted = () =>
  it.swarm.submissions.map(({ message }) => {
    return unwrap(checkMessage(message));
  });

/** Each file has another payment, of another bank. */
const files: readonly (TestFile & { readonly sender: string })[] = [
  { sender: "QSWADEFFXXX", messageId: "ONE", payments: [{}] },
  { sender: "QSWBUS33XXX", messageId: "TWO", payments: [{ uetr: uetrAt(2), amount: "20.00" }] },
  { sender: "QSWCSGSGXXX", messageId: "THREE", payments: [{ uetr: uetrAt(3), amount: "30.00" }] },
].map(({ sender, payments, ...file }) => ({
  ...file,
  sender,
  instructingAgent: sender,
  payments: payments.map((payment) => ({ ...payment, debtorAgent: sender })),
}));

test("many banks' payments share one signature, and each is settled, delivered and reported as if sent unbundled", async () => {
  const answers = await Promise.all(files.map((file) => it.submit(writeFile(file), { "x-institution": file.sender })));
  expect(answers.map(({ status }) => status)).toEqual([202, 202, 202]);
  const bundles = submitted();
  expect(bundles.reduce((sum, { header }) => sum + header.count, 0)).toBe(3);
  const { publicKey } = seedSigner(delegateSeed);
  for (const { bytes, header } of bundles) {
    expect([header.kind, header.messageIdHash]).toEqual([creditBundle, new Uint8Array(publicKey)]);
    expect(verifyEd25519(publicKey, messageSignedBytes(bytes), header.signature)).toBe(true);
  }

  await it.settleUnfunded();
  const delivered = await it.feedOf("QSWDSESSXXX");
  expect(delivered).toHaveLength(2);
  for (const { xml } of delivered) expect(xml).toContain("Erika Mustermann");
  const reports = await Promise.all(files.map(({ sender }) => it.reportsOf(sender)));
  const statuses = reports.map(([report]) => /<GrpSts>(\w+)/.exec(report?.xml ?? "")?.[1]);
  expect(statuses.toSorted()).toEqual(["ACSC", "ACSC", "RJCT"]);
  // The same file again gets its first answer and is not submitted.
  const [first] = files;
  expect((await it.post(writeFile(first), { "x-institution": first!.sender })).status).toBe(422);
  expect(submitted()).toHaveLength(bundles.length);
});

test("a gateway delivers from its own bundle without fetching, and gives the same entries as a replica that fetches", async () => {
  const served = vi.fn((content: Uint8Array) => content);
  it.swarm.forgePrivate = served;
  await Promise.all(files.map((file) => it.submit(writeFile(file), { "x-institution": file.sender })));
  await it.settleUnfunded();
  const own = await it.feedOf("QSWDSESSXXX");
  expect(own).toHaveLength(2);
  expect(await it.feedOf("QSWBUS33XXX")).toEqual([]);
  expect(served).not.toHaveBeenCalled();

  await it.restart();
  await it.caughtUp();
  expect(await it.feedOf("QSWDSESSXXX", "?from=0")).toEqual(own);
  expect(served).toHaveBeenCalled();
});

test("a settled bundle's private data is released", async () => {
  const served = vi.fn((content: Uint8Array) => content);
  it.swarm.forgePrivate = served;
  await it.post(writeFile());
  await expect
    .poll(() => it.statusOf().then(() => served.mock.calls.length), { timeout: 20_000, interval: 500 })
    .toBeGreaterThan(0);
});

test("hundreds of concurrent single payments are paid, and sent in few bundles", async () => {
  const many = Array.from({ length: 400 }, (_, i) => {
    const bank = files[i % files.length]!;
    const payments = bank.payments!.map((payment) => ({ ...payment, uetr: uetrAt(100 + i) }));
    return { ...bank, messageId: `M-${i}`, payments };
  });
  const answers = await Promise.all(many.map((file) => it.post(writeFile(file), { "x-institution": file.sender })));
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200]));
  // On a busy machine a second validator may also get a bundle, or a payment may go into a second bundle.
  const bundles = new Map(submitted().map((bundle) => [toHex(bundle.header.privateRoot), bundle]));
  const payments = bundles.values().flatMap(({ header, records }) => {
    return Array.from({ length: header.count }, (_, entry) => toHex(readEntry(records, entry).messageIdHash));
  });
  expect(new Set(payments).size).toBe(400);
  expect(bundles.size).toBeLessThan(200);
});

test("a bank's own key signs payments above the delegate's limit, and multi-payment files", async () => {
  await it.post(writeFile({ payments: [{ amount: "1000.01" }] }));
  await it.post(writeFile({ messageId: "DOLLARS", payments: [{ uetr: uetrAt(5), currency: "USD" }] }));
  await it.post(writeFile({ messageId: "MANY", payments: [{ uetr: uetrAt(6) }, { uetr: uetrAt(7) }] }));
  expect(submitted().map(({ header }) => header.kind)).toEqual([creditTransfer, creditTransfer, creditTransfer]);
});

test("a bundle that no validator accepts falls back to each bank's own key", async () => {
  it.swarm.scriptAll({ submit: ({ message }) => (isBundle(message) ? notDelegated : undefined) });
  expect((await it.post(writeFile())).status).toBe(200);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  const bundles = it.swarm.validators.map(() => creditBundle);
  expect(submitted().map(({ header }) => header.kind)).toEqual([...bundles, creditTransfer]);
});

/** Turns away the messages with a payment of the first bank, as a volume does that is too small for the shares. */
function turnAwayFirstBank() {
  const chain = testChain();
  const reason = chain.ledger.checkIdRoom(ledgerMessage(chain, "any", [{ id: 1 }]), -1);
  const retry = new ConnectError(reason, Code.Unavailable, {}, [{ desc: RetryInfoSchema, value: {} }]);
  return ({ message }: { readonly message: Uint8Array }): undefined => {
    const { header, records } = unwrap(checkMessage(message));
    const senders = isBundle(message)
      ? Array.from({ length: header.count }, (_, i) => readEntry(records, i))
      : [header];
    if (senders.some(({ institution }) => institution === 0)) throw retry;
  };
}

test("a bank that has used its part of small volumes is told to retry, and the others in its bundles pay", async () => {
  it.swarm.scriptAll({ submit: turnAwayFirstBank() });
  const post = (i: number) => {
    const bank = files[i % files.length]!;
    const payments = bank.payments!.map((payment) => ({ ...payment, uetr: uetrAt(100 + i) }));
    return it.post(writeFile({ ...bank, messageId: `M-${i}`, payments }), { "x-institution": bank.sender });
  };
  const answers = await Promise.all(Array.from({ length: 30 }, (_, i) => post(i)));
  expect(answers.map(({ status }) => status)).toEqual(answers.map((_, i) => (i % files.length === 0 ? 503 : 200)));

  const before = submitted().length;
  expect(await (await post(30)).text()).toContain("its part of the volume");
  expect(submitted().findLastIndex(({ header }) => header.kind === creditBundle)).toBeLessThan(before);
});

test("payments are not signed one by one because one validator says that its volume is small, while others are not ready", async () => {
  it.swarm.scriptAll({ submit: failWith("starting", Code.Unavailable) });
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: turnAwayFirstBank() });
  expect((await it.post(writeFile())).status).toBe(503);
  expect(new Set(submitted().map(({ header }) => header.kind))).toEqual(new Set([creditBundle]));
});

test("payments are not signed one by one because one validator says that their bundle's id was used, while others are busy", async () => {
  it.swarm.scriptAll({ submit: failWith("full", Code.ResourceExhausted) });
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: () => usedBefore });
  expect((await it.post(writeFile())).status).toBe(429);
  expect(new Set(submitted().map(({ header }) => header.kind))).toEqual(new Set([creditBundle]));
});

test.each([
  { says: "its id was used", answer: usedBefore },
  { says: "a block has it", answer: { outcome: Outcome.ACCEPTED, height: 1n } },
])("no payment of a new bundle is looked up because one validator says that $says", async ({ answer }) => {
  await it.swarm.pass();
  await it.caughtUp();
  const message = vi.fn(() => undefined);
  const lookups = { getMessage: message, findMessages: message };
  it.swarm.scriptAll(lookups);
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: () => answer, ...lookups });
  expect((await it.post(writeFile({ creationTime: new Date().toISOString() }))).status).toBe(200);
  expect([it.swarm.submissions.length, message.mock.calls.length]).toEqual([2, 0]);
});

test("a bundle that one validator drops, and no other accepts any more, falls back to each bank's own key", async () => {
  const [byzantine, ...others] = it.swarm.validators.map(({ seat }) => seat);
  it.swarm.scripts.set(byzantine!, { submit: () => ({ outcome: Outcome.ACCEPTED }) });
  for (const seat of others)
    it.swarm.scripts.set(seat, { submit: ({ message }) => (isBundle(message) ? notDelegated : undefined) });
  expect((await it.submit(writeFile())).status).toBe(202);
  expect(it.swarm.submissions.map(({ seat, message }) => [seat, isBundle(message)]).at(-1)).toEqual([byzantine, true]);
  it.swarm.scripts.set(byzantine!, it.swarm.scripts.get(others[0]!)!);
  await it.swarm.pass(Date.now() + 5_000);
  await expect.poll(() => submitted().at(-1)?.header.kind, { timeout: 20_000 }).toBe(creditTransfer);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("a payment above the delegate's daily limit is paid with the bank's own key, and no rejection is reported", async () => {
  await it.startOver({ delegateDayLimit: 1 }, delegated());
  expect((await it.submit(writeFile())).status).toBe(202);
  // Streams do not show an entry that is passed over, so it takes a later block to miss it.
  await it.settle(Date.now() + 2_000);
  await until(() => it.swarm.submissions.length === 2);
  expect(submitted().map(({ header }) => header.kind)).toEqual([creditBundle, creditTransfer]);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
  expect(reports.map(({ xml }) => /<GrpSts>(\w+)/.exec(xml)?.[1])).toEqual(["ACSC"]);
});

test("at another gateway, too, the bank's own key pays what the delegate may not, and the status is what the chain decides then", async () => {
  await it.startOver({ delegateDayLimit: 1 }, delegated());
  expect((await it.submit(writeFile())).status).toBe(202);
  await it.stop();
  await it.swarm.settle();
  await start();
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect((await it.submit(writeFile())).status).toBe(202);
  it.swarm.settlesAtOnce = "none";
  await it.settle(Date.now() + 2_000);
  await until(() => it.swarm.submissions.length === 3 && it.swarm.validator.services.status().queuedPayments === 1);
  expect(submitted().map(({ header }) => header.kind)).toEqual([creditBundle, creditBundle, creditTransfer]);
  await it.settleUnfunded();
  expect(await it.statusOf()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AM04" } }] });
  const [report] = await it.reportsOf("QSWADEFFXXX");
  expect(report?.xml).toContain("<Cd>AM04</Cd>");
});

test.each([
  ["that another gateway settled gets that outcome", {}, [200, "ACSC"]],
  ["under a message id that was used before the gateway started is refused", { uetr: uetrAt(2) }, [422, "DU01"]],
])("a bundled payment %s, though its new bundle leaves no receipt", async (_, payment, expected) => {
  // A gateway does not look up a file that was created after its start.
  const creationTime = new Date(Date.now() + 60_000).toISOString();
  await it.post(writeFile({ creationTime }));
  await it.stop();
  await it.swarm.pass();
  await start();
  it.swarm.settlesAtOnce = "none";
  const file = writeFile({ creationTime, payments: [payment] });
  const sent = it.swarm.submissions.length;
  const answer = it.post(file);
  await until(() => it.swarm.submissions.length > sent);
  await it.settle(Date.now() + 2_000);
  const response = await answer;
  expect([response.status, await statusesIn(response)]).toEqual(expected);
  expect(await it.feedOf("QSWDSESSXXX")).toHaveLength(1);
});
