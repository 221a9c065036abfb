/** The settlement service's calls for netting agents and members. */
import { Code, type ConnectRouter } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import type { NettingGroup } from "../../../protocol/netting/group.ts";
import { SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { type Caller, callerKey, mayActFor, mayOperate, siteOf } from "../access/authorization.ts";
import { retryLater } from "../errors.ts";
import type { SettlementOptions } from "./settlement.ts";

type Options = Pick<SettlementOptions, "services" | "calls" | "readers" | "gateways" | "operators" | "agents">;

/** Agents and gateways poll far more often than a group changes. */
const encoded = new WeakMap<NettingGroup, string>();
const encode = (group: NettingGroup) => encoded.get(group) ?? encoded.set(group, canonicalJson(group)).get(group);

export function routeNetting(router: ConnectRouter, options: Options): void {
  const { services, calls, readers, gateways, operators, agents = [] } = options;

  function mayRead(caller: Caller, { members }: NettingGroup): boolean {
    // Another site's validators hold the same state, and its agent needs a quorum of responses.
    if (siteOf(caller)?.isGroup === false) return true;
    if (mayOperate(caller, [...readers, ...agents, ...gateways, ...operators])) return true;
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
}
