import { expect, test } from "vitest";
import { swarmPermissions } from "./rbac.ts";

test("the operator may delete everything it creates for a swarm, as OpenShift requires for owned objects", () => {
  const lasting = swarmPermissions.filter(({ verbs }) => verbs.includes("create") && !verbs.includes("delete"));
  // Events and the webhooks' Leases have no owner.
  expect(lasting.map(({ kind }) => kind.plural)).toEqual(["leases", "events"]);
});
