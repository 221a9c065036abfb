import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { GetStatusResponseSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { readStatus } from "../../observe/reports/parse-unverified-status.ts";
import { waitForCatchUp } from "./governed-changes.ts";

/** Returns why the operator waits for a new validator that gives this reason, and has proven nothing. */
function messageFor(notReady: string) {
  const { catchingUp } = readStatus(create(GetStatusResponseSchema, { notReady }));
  const identity = { name: "new", report: { catchingUp, sets: { kind: "unknown" } } };
  return waitForCatchUp(...([{}, identity] as unknown as Parameters<typeof waitForCatchUp>));
}

test("the wait for a new validator repeats its progress in one line, and no other reason", () => {
  const waits = "new is new, and still catching up with the other validators.";
  expect(messageFor("catching up: 42 %,\nabout 3 minutes left")).toMatchObject({
    message: `${waits} It reports "catching up: 42 %, about 3 minutes left".`,
  });
  expect(messageFor("members with 0 power are connected, a quorum needs 3")).toMatchObject({ message: waits });
});
