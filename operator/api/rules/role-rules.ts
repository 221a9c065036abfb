/** Rules about `regions[].role`. */
import type { RegionRole } from "../spec/regions.ts";
import type { ValidatorSwarmSpec } from "../spec/spec.ts";
import type { Rule } from "./rule.ts";

type Spec = ValidatorSwarmSpec;

const roles: readonly RegionRole[] = ["Primary", "Secondary", "Audit"];
const count = ({ regions }: Spec, role: RegionRole) => regions.filter((region) => region.role === role).length;
const celCount = (role: RegionRole) => `size(self.regions.filter(r, has(r.role) && r.role == '${role}'))`;

export const roleRules: readonly Rule<Spec>[] = [
  {
    field: "regions",
    cel: roles.map((role) => `${celCount(role)} <= 1`).join(" && "),
    sentence: "Two regions have the same role. Give each role to one region at most.",
    holds: (spec) => roles.every((role) => count(spec, role) <= 1),
  },
  {
    field: "regions",
    cel: `${celCount("Secondary")} == 0 || ${celCount("Primary")} > 0`,
    sentence: "A Secondary takes over from a Primary. Give another region that role.",
    holds: (spec) => count(spec, "Secondary") === 0 || count(spec, "Primary") > 0,
  },
  {
    field: "regions",
    cel: `!has(self.site) || ${celCount("Primary")} == 0`,
    sentence: "One of several sites cannot name the Primary. Remove the role, and propose set-members with roles.",
    holds: (spec) => spec.site === undefined || count(spec, "Primary") === 0,
  },
];
