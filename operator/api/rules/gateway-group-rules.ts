/** Rules about groups of gateways. A bank has one entry, which names one group, so it cannot be in two. */
import { defaultGatewayReplicas, defaultGroup, maxGroupedReplicas } from "../spec/gateway-groups.ts";
import type { Rule } from "./rule.ts";

const celStrays =
  "self.gateway.institutions.filter(i, has(i.group) && !(has(self.gateway.groups) && self.gateway.groups.exists(g, g.name == i.group)))";
const celReplicas = `self.gateway.groups.map(g, has(g.replicas) ? g.replicas : ${defaultGatewayReplicas}).sum()`;

export const gatewayGroupRules: readonly Rule[] = [
  {
    field: "gateway.groups",
    cel: `!has(self.gateway.groups) || self.gateway.groups.all(g, g.name != '${defaultGroup}' && g.name != 'green')`,
    sentence: `The names ${defaultGroup} and green stand for other gateways of the swarm. Choose another.`,
  },
  {
    field: "gateway.groups",
    cel: `!has(self.gateway.groups) || ${celReplicas} <= ${maxGroupedReplicas}`,
    sentence: `Validators have room for ${maxGroupedReplicas} gateways in all groups together. Lower their replicas.`,
  },
  {
    field: "gateway.groups",
    cel: "!has(self.gateway.groups) || !has(self.links)",
    sentence: "The hub's gateways serve a shard. Move the groups to the hub.",
  },
  {
    field: "gateway.institutions",
    cel: `size(${celStrays}) == 0`,
    sentence: {
      plain: "An institution names a group that gateway.groups lacks. Add the group, or correct its name.",
      cel: `${celStrays}.map(i, '%s names the group %s, which gateway.groups lacks. Add the group, or correct its name.'.format([i.bic, i.group]))[0]`,
    },
  },
];
