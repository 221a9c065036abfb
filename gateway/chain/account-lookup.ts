/** Quorum read of an institution's accounts. */
import { setTimeout } from "node:timers/promises";
import type { GetAccountsResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "./participant-directory.ts";
import { quorumRead, type ReplyTally } from "./quorum-read.ts";
import type { Validator } from "./validator-client.ts";

const QUERY_TIMEOUT_MS = 2_000;
/** Deadline for retries: under load validators may be a block apart. Earlier replies still count. */
const READ_DEADLINE_MS = 3_000;
const RETRY_DELAY_MS = 25;

/** Returns the accounts as of the newest block on which enough validators agree; undefined when too few do. */
export async function readAccounts(
  validators: readonly Validator[],
  directory: () => Directory | undefined,
  institution: number,
): Promise<GetAccountsResponse | undefined> {
  const tally: ReplyTally = new Map();
  const began = performance.now();
  const identityOf = (states: GetAccountsResponse) =>
    JSON.stringify(states, (_, value) => (typeof value === "bigint" ? String(value) : value));
  while (performance.now() - began < READ_DEADLINE_MS) {
    const known = directory();
    if (known === undefined) return undefined;
    const query = ({ getAccounts }: Validator["client"]) =>
      getAccounts({ institution }, { timeoutMs: QUERY_TIMEOUT_MS });
    const agreed = await quorumRead(validators, known, query, identityOf, tally);
    if (agreed !== undefined) return agreed;
    await setTimeout(RETRY_DELAY_MS);
  }
  return undefined;
}
