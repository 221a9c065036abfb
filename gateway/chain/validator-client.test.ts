/** Which validators a payment goes to while some of them are full, faulty or lost. */
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test, vi } from "vitest";
import { isFailing } from "../../client/failover.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";
import {
  GetDirectoryResponseSchema,
  SubmitResponse_Outcome as Outcome,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { testDirectory } from "../testing/directory-fixture.ts";
import { readDirectory } from "./participant-directory.ts";
import { confirmPolicies, fetchDirectory, submitWithFailover } from "./validator-client.ts";

const full = Code.ResourceExhausted;

/** Creates validators that fail every request or accept every payment, and lists those that received one. */
function swarmOf(...failures: readonly (Code | ConnectError | undefined)[]) {
  const contacted: number[] = [];
  const validators = failures.map((failure, at) => {
    const answer = async <Answer>(given: Answer) => {
      if (failure !== undefined) throw failure instanceof ConnectError ? failure : new ConnectError("not now", failure);
      return given;
    };
    const client = {
      undecoded: { getDirectory: () => answer({ value: toBinary(GetDirectoryResponseSchema, testDirectory()) }) },
      submit() {
        contacted.push(at);
        return answer({ outcome: Outcome.ACCEPTED, height: 0n });
      },
    };
    return { seat: String(at), client } as unknown as Validator;
  });
  const [message, payload] = [new Uint8Array(288), new Uint8Array(9)];
  const send = (first: number) => submitWithFailover(validators, message, payload, { timeoutMs: 1_000, first });
  return { validators, contacted, send };
}

test("F validators cannot block a payment by claiming to be full", async () => {
  const two = swarmOf(full, full, undefined, undefined, undefined, undefined, undefined);
  expect(await two.send(0)).toMatchObject({ kind: "accepted", seat: "2" });
  const all = swarmOf(full, full, full, full, full, full, full);
  expect(await all.send(0)).toMatchObject({ kind: "busy" });
  expect(all.contacted).toEqual([0, 1, 2]);
});

test("nor can seats of little power, however many they are", async () => {
  const { validators, send } = swarmOf(full, full, undefined, undefined, undefined);
  for (const [at, validator] of validators.entries()) Object.assign(validator, { power: at < 2 ? 6 : 12 });
  expect(await send(0)).toMatchObject({ kind: "accepted", seat: "2" });
});

test("only one payment waits for an unresponsive validator: later ones try the others first", async () => {
  const { contacted, send } = swarmOf(Code.DeadlineExceeded, undefined, undefined, undefined);
  for (const first of [0, 4, 8]) expect(await send(first)).toMatchObject({ kind: "accepted", seat: "1" });
  expect(contacted).toEqual([0, 1, 1, 1]);
});

test("no payment waits for a validator that already failed the directory request", async () => {
  const { validators, contacted, send } = swarmOf(Code.Unavailable, undefined, undefined, undefined);
  await fetchDirectory(validators, 1_000);
  expect(await send(0)).toMatchObject({ kind: "accepted", seat: "1" });
  expect(contacted).toEqual([1]);
});

test("a validator that is not ready for a moment gets payments again as soon as it is", async () => {
  const notReady = new ConnectError("no block yet", Code.Unavailable, undefined, [
    { desc: RetryInfoSchema, value: { retryDelay: { seconds: 1n, nanos: 0 } } },
  ]);
  const { validators, contacted, send } = swarmOf(notReady, undefined, undefined, undefined);
  await fetchDirectory(validators, 1_000);
  for (const first of [0, 4]) expect(await send(first)).toMatchObject({ kind: "accepted", seat: "1" });
  expect(contacted).toEqual([0, 1, 0, 1]);
});

/** Creates validators that answer with a revision of the policies after so many ms, and counts their open calls. */
function answering(...answers: readonly (readonly [revision: number, afterMs: number])[]) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const seats = ["a", "b", "c", "d"];
  function directoryAt(revision: number) {
    const response = testDirectory(seats);
    response.institutions[0]!.policyRevision = BigInt(revision);
    return { ...response, policiesDigest: Uint8Array.of(revision) };
  }
  const open = new Set<string>();
  const validators = answers.map(([revision, afterMs], at) => {
    const seat = seats[at]!;
    const whole = directoryAt(revision);
    const digest = create(GetDirectoryResponseSchema, { policiesDigest: whole.policiesDigest });
    const getDirectory = (request: { onlyPoliciesDigest?: true }, call: { timeoutMs: number; signal: AbortSignal }) =>
      new Promise((resolve, reject) => {
        open.add(seat);
        const value = toBinary(GetDirectoryResponseSchema, request.onlyPoliciesDigest ? digest : whole);
        setTimeout(resolve, afterMs, { value });
        setTimeout(reject, call.timeoutMs, new ConnectError("too late", Code.DeadlineExceeded));
        call.signal.addEventListener("abort", () => reject(new ConnectError("ended", Code.Canceled)));
      }).finally(() => open.delete(seat));
    return { seat, client: { undecoded: { getDirectory } } } as unknown as Validator;
  });
  return { validators, open, known: readDirectory(directoryAt(0)) };
}

async function within<Result>(ms: number, result: Promise<Result>) {
  await vi.advanceTimersByTimeAsync(ms);
  return Promise.race([result, "still waiting"]);
}

test("a lagging validator and a faulty one cannot hide a revocation by answering first", async () => {
  const { validators, known } = answering([0, 1], [0, 1], [1, 600], [1, 700]);
  expect(await within(700, confirmPolicies(validators, 1_000, known))).toBe("other");
  const fetched = await within(700, fetchDirectory(validators, 10_000, 0, known, 1_000));
  expect(fetched).toMatchObject({ revision: known.revision + 1 });
});

test("a validator that hangs delays no verdict for long, and its call is ended without a penalty", async () => {
  const { validators, known, open } = answering([0, 1], [0, 1], [0, 1], [0, 60_000]);
  expect(await within(400, confirmPolicies(validators, 1_000, known))).toBe("same");
  const fetched = await within(1_000, fetchDirectory(validators, 10_000, 0, known, 1_000));
  expect(fetched).toMatchObject({ revision: known.revision });
  expect([...open]).toEqual([]);
  expect(validators.filter(isFailing)).toEqual([]);
});

test("validators that miss a confirmation's deadline still get payments", async () => {
  const { validators, known } = answering([0, 1], [0, 1_100], [0, 1_100], [0, 1_100]);
  expect(await within(1_000, confirmPolicies(validators, 1_000, known))).toBeUndefined();
  expect(validators.filter(isFailing)).toEqual([]);
});
