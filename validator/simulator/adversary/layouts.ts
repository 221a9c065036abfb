/** The swarms that the adversary attacks: where the roles are, and which seats are faulty. Each seat has power 1. */
import type { Roles } from "../../../protocol/ledger/state/membership/region-roles.ts";

export interface Layout {
  /** Region of each seat. */
  readonly regions: readonly string[];
  readonly roles?: Roles;
  /** Seats that follow the plan. They have exactly F power. */
  readonly faulty: readonly number[];
}

const roles = { primary: "a", secondary: "b" };
const four = [..."abcd"];
const seven = [..."aabbccd"];
/** The smallest set that votes through aggregators. */
const seventeen = [..."aaaabbbbccccddddd"];

export const layouts = {
  "no-roles": { regions: four, faulty: [0] },
  "faulty-primary": { regions: four, roles, faulty: [0] },
  "faulty-secondary": { regions: four, roles, faulty: [1] },
  "faulty-bystander": { regions: four, roles, faulty: [2] },
  "no-roles-of-7": { regions: seven, faulty: [0, 2] },
  "faulty-primary-of-7": { regions: seven, roles, faulty: [0, 1] },
  "half-faulty-primary-of-7": { regions: seven, roles, faulty: [0, 2] },
  "no-roles-of-17": { regions: seventeen, faulty: [0, 4, 8, 12, 16] },
  "faulty-primary-of-17": { regions: seventeen, roles, faulty: [0, 1, 2, 3, 4] },
} as const satisfies Record<string, Layout>;

export type LayoutName = keyof typeof layouts;
export const layoutNames = Object.keys(layouts) as readonly LayoutName[];
