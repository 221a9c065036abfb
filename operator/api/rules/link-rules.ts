/** Rules about partitions and homes. */
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import type { ValidatorSwarmSpec } from "../spec/spec.ts";
import type { Rule } from "./rule.ts";

type Spec = ValidatorSwarmSpec;

/** Returns a rule that applies only to partitions. */
const ofPartition = ({ cel, holds, ...rest }: Rule<Spec>): Rule<Spec> => ({
  ...rest,
  cel: `!has(self.links) || (${cel})`,
  holds: (spec) => spec.links === undefined || holds(spec),
});

export const linkRules: readonly Rule<Spec>[] = [
  {
    field: "genesis.institutions",
    cel: "has(self.links) || size(self.genesis.institutions) > 0",
    sentence: "A chain needs an institution. Add one, or make the swarm a partition with spec.links.",
    holds: ({ links, genesis }) => links !== undefined || genesis.institutions.length > 0,
  },
  ofPartition({
    field: "links",
    cel: `self.links.all(l, l.name != '${hubName}')`,
    sentence: `The name ${hubName} stands for the hub itself. Choose another.`,
    holds: ({ links = [] }) => links.every(({ name }) => name !== hubName),
  }),
  ofPartition({
    field: "genesis",
    cel: "size(self.genesis.institutions) + size(self.genesis.accounts) + size(self.genesis.governance.keys) == 0 && !has(self.genesis.delegate)",
    sentence: "A partition copies institutions, accounts, delegate and governance keys from its hub. Remove them here.",
    holds: ({ genesis: { institutions, accounts, governance, delegate } }) =>
      institutions.length + accounts.length + governance.keys.length === 0 && !delegate,
  }),
  ofPartition({
    field: "gateway",
    cel: "self.gateway.replicas == 0",
    sentence: "The hub's gateways serve a partition. Set gateway to { replicas: 0 }.",
    holds: ({ gateway }) => gateway.replicas === 0,
  }),
  ofPartition({
    field: "site",
    cel: "!has(self.site)",
    sentence: "A partition runs in its hub's cluster alone. Remove site or links.",
    holds: ({ site }) => site === undefined,
  }),
];
