/** Which validators a payment goes to while some of them are full, faulty or lost. */
import { toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import type { Validator } from "../../client/validator-pool.ts";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";
import {
  GetDirectoryResponseSchema,
  SubmitResponse_Outcome as Outcome,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { testDirectory } from "../testing/directory-fixture.ts";
import { fetchDirectory, submitWithFailover } from "./validator-client.ts";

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
