/** Rules about `regions[].role`. */
import type { RegionRole } from "../spec/regions.ts";
import type { Rule } from "./rule.ts";

const roles: readonly RegionRole[] = ["Primary", "Secondary", "Audit"];
const celCount = (role: RegionRole) => `size(self.regions.filter(r, has(r.role) && r.role == '${role}'))`;

export const roleRules: readonly Rule[] = [
  {
    field: "regions",
    cel: roles.map((role) => `${celCount(role)} <= 1`).join(" && "),
    sentence: "Two regions have the same role. Give each role to one region at most.",
  },
  {
    field: "regions",
    cel: `${celCount("Secondary")} == 0 || ${celCount("Primary")} > 0`,
    sentence: "A Secondary takes over from a Primary. Give another region that role.",
  },
  {
    field: "regions",
    cel: `!has(self.site) || ${celCount("Primary")} == 0`,
    sentence: "One of several sites cannot name the Primary. Remove the role, and propose set-members with roles.",
  },
];
