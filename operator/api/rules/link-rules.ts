/** Rules about shards and homes. */
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import type { Rule } from "./rule.ts";

/** Returns a rule that applies only to shards. */
const ofShard = (rule: Rule): Rule => ({ ...rule, cel: `!has(self.links) || (${rule.cel})` });

export const linkRules: readonly Rule[] = [
  {
    field: "genesis.institutions",
    cel: "has(self.links) || size(self.genesis.institutions) > 0",
    sentence: "A chain needs an institution. Add one, or make the swarm a shard with spec.links.",
  },
  ofShard({
    field: "links",
    cel: `self.links.all(l, l.name != '${hubName}')`,
    sentence: `The name ${hubName} stands for the hub itself. Choose another.`,
  }),
  ofShard({
    field: "genesis",
    cel: "size(self.genesis.institutions) + size(self.genesis.accounts) + size(self.genesis.governance.keys) == 0 && !has(self.genesis.delegate)",
    sentence: "A shard copies institutions, accounts, delegate and governance keys from its hub. Remove them here.",
  }),
  ofShard({
    field: "gateway",
    cel: "self.gateway.replicas == 0",
    sentence: "The hub's gateways serve a shard. Set gateway to { replicas: 0 }.",
  }),
  ofShard({
    field: "site",
    cel: "!has(self.site)",
    sentence: "A shard runs in its hub's cluster alone. Remove site or links.",
  }),
];
