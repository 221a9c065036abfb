/** Acceptance is only one validator's claim, so the gateway resubmits until a block includes the message. */

import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import type { Validator } from "../../client/validator-pool.ts";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { createOutbox } from "../../validator/driver/voting/vote-signing-queue.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { SentMessage } from "../outcomes/sent-messages.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { harness, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();
const files = ["ONE", "TWO", "THREE", "FOUR"];

/** Sends single-payment files, each to a different validator first. */
async function postAll(): Promise<readonly number[]> {
  const answers: number[] = [];
  for (const [at, messageId] of files.entries())
    answers.push((await it.post(writeFile({ messageId, payments: [{ uetr: uetrAt(at) }] }))).status);
  return answers;
}
const statuses = () => Promise.all(files.map(async (id) => (await it.statusOf(id)).status));

test.each(["", ", after a restart of the gateway, too"])(
  "a payment that one validator accepts and drops gets into a block by another one%s",
  async (restart) => {
    const byzantine = it.swarm.validators[0]!.seat;
    it.swarm.scripts.set(byzantine, acceptAndDrop);
    expect(await postAll()).toEqual([202, 202, 202, 202]);
    if (restart !== "") {
      it.swarm.scripts.clear();
      await it.restart();
    }
    await it.swarm.settle();
    await it.swarm.pass(Date.now() + 10_000);
    await until(() => it.swarm.submissions.length === files.length + 1);
    const [dropped, again] = [it.swarm.submissions.find(({ seat }) => seat === byzantine), it.swarm.submissions.at(-1)];
    if (restart === "") expect(again?.seat).not.toBe(byzantine);
    expect([again?.message, again?.private]).toEqual([dropped?.message, dropped?.private]);
    await expect
      .poll(async () => (await it.swarm.settle()) && (await statuses()))
      .toEqual(["ACSC", "ACSC", "ACSC", "ACSC"]);
  },
);

test("a payment is resubmitted only within its original residency zone, even if its bank's zone has changed", async () => {
  const { seat = "" } = it.swarm.validators.at(-1) ?? {};
  await it.serve(["QSWADEFFXXX"], { zone: "EU" });
  it.swarm.scripts.set(seat, acceptAndDrop);
  expect((await it.post(writeFile())).status).toBe(202);
  await it.serve(["QSWADEFFXXX"]);
  await it.swarm.pass(Date.now() + 10_000);
  await until(() => it.swarm.submissions.length > 1);
  expect(it.swarm.submissions.slice(0, 2).map((each) => each.seat)).toEqual([seat, seat]);
});

test("a file that no validator accepted before its bank's residency zone changed is paid in the new zone", async () => {
  it.swarm.scriptAll({ submit: failWith("full", Code.ResourceExhausted) });
  expect((await it.post(writeFile())).status).toBe(429);
  it.swarm.scripts.clear();
  await it.serve(["QSWADEFFXXX"], { zone: "EU" });
  expect((await it.post(writeFile())).status).toBe(202);
  expect(it.swarm.submissions.at(-1)?.seat).toBe(it.swarm.validators.at(-1)?.seat);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toHaveLength(1);
});

test.each([
  { says: "another message has this message id", answer: { outcome: Outcome.REFUSED, reasonCode: "DU01" } },
  { says: "a block has the message", answer: { outcome: Outcome.ACCEPTED, height: 1n } },
])("a single validator's claim that $says blocks no payment", async ({ answer }) => {
  await it.swarm.pass();
  await until(() => it.settledHeight() === 1);
  it.swarm.scripts.set(it.swarm.validators[0]!.seat, { submit: () => answer });
  expect(await postAll()).toEqual([202, 202, 202, 202]);
  await it.settle();
  expect(await statuses()).toEqual(["ACSC", "ACSC", "ACSC", "ACSC"]);
});

/** Tracks messages to three validators that accept everything. `state`: what they report for any message. */
function createFixture(state?: State) {
  const [contacted, blamed]: [string[], string[]] = [[], []];
  const seen = { includedUpTo: 0, checks: 0, queries: 0 };
  const seats = ["a", "b", "c"];
  const validators = seats.map((seat) => {
    const submit = async () => {
      contacted.push(seat);
      return { outcome: Outcome.ACCEPTED, height: 0n };
    };
    const getMessage = async () => {
      seen.queries += 1;
      return { state };
    };
    return { seat, client: { submit, getMessage } } as unknown as Validator;
  });
  const directory = { powers: new Map(seats.map((seat) => [seat, 1])), faultPower: 1 } as unknown as Directory;
  const stop = new AbortController();
  const options = {
    outbox: createOutbox(it.gateway.store, () => [new Uint8Array(32)]),
    directory: () => (state === undefined ? undefined : directory),
    includedUpTo: () => seen.includedUpTo,
    metrics: {
      gateway_signed_messages_total: { inc() {} },
      gateway_missing_messages_total: { inc: ({ seat }: { seat: string }) => blamed.push(seat) },
    } as unknown as Metrics,
    submitTimeoutMs: 1_000,
    now: () => 0,
    signal: stop.signal,
  };
  const resubmitter = createResubmitter(options, { first: 1, last: 1 });
  const isPending = () => {
    seen.checks += 1;
    return true;
  };
  const adopt = async () => true;
  const submit = (sent: SentMessage, contents = { bic: "", validators, isPending, adopt }) =>
    resubmitter.submit(sent, [contents], { timeoutMs: 1_000, first: 1 });
  return { contacted, blamed, seen, validators, adopt, submit, stop: () => stop.abort() };
}
const anything = { message: new Uint8Array(288), privatePayload: new Uint8Array(9) };

test("a message is resubmitted only if a later block lacks it, each time to a validator that has not accepted it", async () => {
  const { contacted, blamed, seen, submit, stop } = createFixture();
  await submit(anything);
  await until(() => seen.checks > 3);
  expect(contacted).toEqual(["b"]);
  seen.includedUpTo = 1_000;
  await until(() => contacted.length >= 3);
  stop();
  expect(contacted.slice(0, 3).toSorted()).toEqual(["a", "b", "c"]);
  expect(blamed[0]).toBe("b");
});

test("a message that other validators hold waits for block capacity, and no seat is blamed", async () => {
  await it.post(writeFile());
  await it.gateway.store.tables.run(["DELETE FROM outbox"]);
  const { message, private: privatePayload } = it.swarm.submissions[0]!;
  const { contacted, blamed, seen, submit, stop } = createFixture(State.PENDING);
  seen.includedUpTo = 5_000;
  await submit({ message, privatePayload });
  await until(() => seen.queries > 9 || contacted.length > 1);
  expect(contacted).toEqual(["b"]);
  // What they have may be a forgery with the message's id.
  seen.includedUpTo = 10_000;
  await until(() => contacted.length > 1);
  stop();
  expect(blamed).toEqual([]);
});

test("a message that is accepted repeatedly is tracked once", async () => {
  const { seen, validators, adopt, submit, stop } = createFixture();
  await submit(anything);
  let checksOfSecond = 0;
  await submit(anything, { bic: "", validators, isPending: () => ++checksOfSecond > 0, adopt });
  const { checks } = seen;
  await until(() => seen.checks > checks + 5);
  stop();
  expect(checksOfSecond).toBe(0);
});
