import { expect, test } from "vitest";
import { readQuickstartDocument } from "../api/testing/quickstart.ts";
import { checkValidatorSwarm } from "../api/validator-swarm.ts";
import { restrictedPod } from "./pod-security-context.ts";

const quickstart = readQuickstartDocument();

function contextOf(security: object | undefined) {
  const checked = checkValidatorSwarm({ ...quickstart, spec: { ...quickstart.spec, security } });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.problems));
  return restrictedPod(checked.swarm.spec)["securityContext"];
}

test("a pod names a user only when its swarm does, and no group where the cluster chooses one", () => {
  expect(contextOf(undefined)).toMatchObject({ runAsNonRoot: true, fsGroup: 65_532 });
  expect(contextOf(undefined)).not.toHaveProperty("runAsUser");
  expect(contextOf({ runAsUser: 1_000 })).toMatchObject({ runAsUser: 1_000 });
  expect(contextOf({ fsGroup: null })).not.toHaveProperty("fsGroup");
});
