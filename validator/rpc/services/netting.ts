/** The settlement service's calls for netting agents and members. */
import { Code, type ConnectRouter } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { isProposal, parseTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { isNettingAction } from "../../../protocol/netting/actions.ts";
import type { NettingGroup } from "../../../protocol/netting/group.ts";
import { SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { type Caller, callerKey, mayActFor, mayOperate, siteOf } from "../access/authorization.ts";
import { invalid, retryLater } from "../errors.ts";
import type { SettlementOptions } from "./settlement.ts";

type Options = Pick<SettlementOptions, "services" | "calls" | "readers" | "gateways" | "operators">;

/** Agents and gateways poll far more often than a group changes. */
const encoded = new WeakMap<NettingGroup, string>();
const encode = (group: NettingGroup) => encoded.get(group) ?? encoded.set(group, canonicalJson(group)).get(group);

export function routeNetting(router: ConnectRouter, { services, calls, readers, gateways, operators }: Options): void {
  function mayRead(caller: Caller, { members }: NettingGroup): boolean {
    // Another site's validators hold the same state, and its agent needs a quorum of responses.
    if (siteOf(caller) || mayOperate(caller, [...readers, ...gateways, ...operators])) return true;
    const directory = services().directory();
    return mayActFor(
      caller,
      members.map(({ account }) => directory.accounts[account]?.institution ?? -1),
      directory,
    );
  }

  router.rpc(
    SettlementService.method.getNetting,
    calls.unary(({ group: name }, context) => {
      const settled = services().settledSections();
      if (!settled) throw retryLater(Code.Unavailable, "this validator has no recent settled state", 1_000);
      const { chainId, sections, height, time } = settled;
      const { netting: groups = [] } = sections;
      const shown = groups.filter(
        (group) => (name === "" || group.name === name) && mayRead(context.values.get(callerKey), group),
      );
      return {
        chainId: hexToBytes(chainId),
        groups: `[${shown.map(encode).join(",")}]`,
        height: BigInt(height),
        time: BigInt(time),
      };
    }),
  );

  // Any known caller may relay: the signature decides what a transaction may do.
  router.rpc(
    SettlementService.method.submitNetting,
    calls.unary(async ({ transaction }) => {
      const parsed = parseTransaction(transaction);
      if (parsed.kind === "refused") throw invalid("transaction", parsed.error.reason);
      if (isProposal(parsed.value) || !isNettingAction(parsed.value.action))
        throw invalid("transaction", "is neither a netting order nor a cycle");
      const result = await services().submitGovernance(transaction);
      if (result.kind === "refused") throw invalid("transaction", result.reason);
      if (result.kind === "overloaded")
        throw retryLater(Code.ResourceExhausted, "the pool of governance transactions is full", result.retryAfterMs);
      return { transactionHash: result.hash };
    }),
  );
}
