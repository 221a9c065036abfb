import { randomUUID } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { LookupScope } from "./message-lookup.ts";
import { readPayment } from "./payment-lookup.ts";

test("validators that refuse the connection do not end a read before the slower of the others has answered", async () => {
  const answer = { state: State.SETTLED, height: 7n, reason: 0, messageIdHash: new Uint8Array(32) };
  const refuse = () => Promise.reject(new Error("ECONNREFUSED"));
  const replies = [refuse, refuse, async () => answer, () => setImmediate(answer)];
  const validators = replies.map((getPayment, at) => ({ seat: String(at), client: { getPayment } }));
  const directory = { powers: new Map(validators.map(({ seat }) => [seat, 1])), faultPower: 1 };
  const scope = { validators, directory, institution: 0 } as unknown as LookupScope;
  expect(await readPayment(scope, "sent", { uetr: randomUUID() }, 0)).toMatchObject({ height: 7 });
});
