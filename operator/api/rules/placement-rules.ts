/** Rules about seats, regions and voting power. */
import type { Rule } from "./rule.ts";
import { cel } from "./voting-power-formulas.ts";

const celUnderweight = (seats?: string) =>
  `${cel.positions}.filter(i, ${cel.weight("i")} < ${cel.seatsOf("i", seats)})`;
const celCanaryPower = `self.canary.seats * ${cel.lightestSeat}`;
const celOverweight = `${cel.regionNames}.filter(n, ${cel.powerOf("n")} > ${cel.fault})`;
const celRequired = "self.consensus.coverage.requiredRegions";
const celUnknown = `${celRequired}.filter(n, !(n in ${cel.regionNames}))`;
const celOver = `${celRequired}.filter(n, n in ${cel.regionNames} && ${celRequired}[n] > ${cel.powerOf("n")})`;
const ifRequired = (rule: string) => `!has(${celRequired}) || ${rule}`;

/** A site's spec shows only a part of the chain, so `swarm site found` and the planner check such a rule instead. */
const ofWholeChain = (rule: Rule): Rule => ({ ...rule, cel: `has(self.site) || ${rule.cel}` });

/** Rules in the order in which they are reported. */
export const placementRules: readonly Rule[] = [
  {
    field: "replicas",
    cel: "self.replicas >= size(self.regions)",
    sentence: {
      plain: "Fewer seats than regions. Raise replicas, or remove regions.",
      cel: "'%d seats cannot fill %d regions. Set replicas to at least %d, or remove regions.'.format([self.replicas, size(self.regions), size(self.regions)])",
    },
  },
  {
    field: "regions",
    cel: `size(${celUnderweight()}) == 0`,
    sentence: {
      plain: "The weight of a region is lower than its number of seats. Raise its weight, or lower replicas.",
      cel: `${celUnderweight()}.map(i, 'Weight %d cannot be split among the %d seats of %s. Set it to at least %d.'.format([${cel.weight("i")}, ${cel.seatsOf("i")}, self.regions[i].name, ${cel.seatsOf("i")}]))[0]`,
    },
  },
  ofWholeChain({
    field: "placement.surviveRegionLoss",
    cel: `!self.placement.surviveRegionLoss || size(${celOverweight}) == 0`,
    sentence: {
      plain:
        "A region holds more power than may fail. Use more regions of equal weight, or set surviveRegionLoss to false.",
      cel: `${celOverweight}.map(n, '%s holds %d voting power, more than the %d that the swarm can lose without stopping. Use at least %d regions of equal weight, lower its weight, or set surviveRegionLoss to false.'.format([n, ${cel.powerOf("n")}, ${cel.fault}, self.faultModel == 'Byzantine' ? 4 : 3]))[0]`,
    },
  }),
  ofWholeChain({
    field: "consensus.coverage.requiredRegions",
    cel: ifRequired(`size(${celUnknown}) == 0`),
    sentence: {
      plain: "A required region does not exist. Name regions of spec.regions.",
      cel: `'No region is named %s. Use one of %s.'.format([${celUnknown}[0], self.regions.map(r, r.name)])`,
    },
  }),
  ofWholeChain({
    field: "consensus.coverage.requiredRegions",
    cel: ifRequired(`size(${celOver}) == 0`),
    sentence: {
      plain: "A region is required to sign with more power than it holds. Lower the requirement.",
      cel: `${celOver}.map(n, '%s holds %d power, less than the %d that are required. Lower the requirement.'.format([n, ${cel.powerOf("n")}, ${celRequired}[n]]))[0]`,
    },
  }),
  {
    field: "exposure.type",
    cel: "!has(self.site) || self.exposure.type == 'LoadBalancer' || size(self.exposure.announce) >= self.replicas",
    sentence:
      "Other sites need an address for every seat. Set it to LoadBalancer, or list every seat in exposure.announce.",
  },
  ofWholeChain({
    field: "rollout.promotion.stepPower",
    cel: `!has(self.rollout.promotion.stepPower) || self.rollout.promotion.stepPower <= ${cel.fault}`,
    sentence: {
      plain: "A step may move no more voting power than the swarm can lose without stopping. Lower it, or remove it.",
      cel: `'A step of %d voting power is more than the %d that the swarm can lose without stopping. Lower it, or remove it.'.format([self.rollout.promotion.stepPower, ${cel.fault}])`,
    },
  }),
  ofWholeChain({
    field: "canary.seats",
    cel: `!has(self.canary) || ${celCanaryPower} <= ${cel.fault}`,
    sentence: {
      plain: "Canary seats may hold no more voting power than the swarm can lose without stopping. Use fewer.",
      cel: `'%d canary seats hold at least %d voting power, more than the %d that the swarm can lose without stopping. Use fewer, or add seats.'.format([self.canary.seats, ${celCanaryPower}, ${cel.fault}])`,
    },
  }),
  {
    field: "autoscaling.maxSeats",
    cel: "!has(self.autoscaling) || self.autoscaling.minSeats <= self.autoscaling.maxSeats",
    sentence: {
      plain: "maxSeats is below minSeats. Raise it.",
      cel: "'%d is below minSeats = %d. Raise it.'.format([self.autoscaling.maxSeats, self.autoscaling.minSeats])",
    },
  },
  {
    field: "autoscaling.maxSeats",
    cel: `!has(self.autoscaling) || size(${celUnderweight("self.autoscaling.maxSeats")}) == 0`,
    sentence: {
      plain:
        "With maxSeats, the weight of a region is lower than its number of seats. Raise its weight, or lower maxSeats.",
      cel: `${celUnderweight("self.autoscaling.maxSeats")}.map(i, '%d seats put %d in %s, and its weight of %d cannot be split among them. Raise the weight, or lower maxSeats.'.format([self.autoscaling.maxSeats, ${cel.seatsOf("i", "self.autoscaling.maxSeats")}, self.regions[i].name, ${cel.weight("i")}]))[0]`,
    },
  },
  {
    field: "autoscaling.minSeats",
    cel: "!has(self.autoscaling) || self.autoscaling.minSeats >= size(self.regions)",
    sentence: {
      plain: "minSeats is below the number of regions. Raise it.",
      cel: "'%d seats cannot fill %d regions. Set it to at least %d.'.format([self.autoscaling.minSeats, size(self.regions), size(self.regions)])",
    },
  },
  {
    field: "replicas",
    cel: "!has(self.autoscaling) || self.autoscaling.minSeats > self.autoscaling.maxSeats || (self.replicas >= self.autoscaling.minSeats && self.replicas <= self.autoscaling.maxSeats)",
    sentence: {
      plain: "replicas is outside autoscaling.minSeats and maxSeats. Change one of them.",
      cel: "'%d is outside autoscaling.minSeats = %d and maxSeats = %d. Change one of them.'.format([self.replicas, self.autoscaling.minSeats, self.autoscaling.maxSeats])",
    },
  },
];
