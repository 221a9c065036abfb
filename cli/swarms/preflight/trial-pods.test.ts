import { expect, test } from "vitest";
import { checkpointProgram } from "../../../archive/checkpoint/config.ts";
import { storedSwarm } from "../../../operator/api/testing/quickstart.ts";
import { readSample } from "../../../operator/api/testing/samples.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { plannedObjects, podTemplateOf } from "../../../operator/needs/planned-objects.ts";
import { componentOf, swarmOf } from "../../../operator/objects/names.ts";
import { cardInputOf } from "../../../operator/sites/testing/cards.ts";
import { planTrials } from "./trial-pods.ts";

const plan = (sample: string) => ({
  swarm: storedSwarm("bank", "payments"),
  spec: cardInputOf(readSample(sample)).spec,
  platform: clusterPlatform("image", "operators"),
});

test.each(["production", "production/frankfurt"])("each bucket of %s is tried as its user would reach it", (sample) => {
  const planned = plan(sample);
  const trials = planTrials(planned);
  expect(trials.map(({ buckets }) => buckets.length)).toEqual([5, 4, 1]);
  for (const { pod, user, buckets } of trials) {
    const real = plannedObjects(planned).find((each) => each.metadata.name === user && podTemplateOf(each))!;
    const { containers, ...spec } = Object(podTemplateOf(real)?.["spec"]);
    for (const field of ["serviceAccountName", "nodeSelector", "affinity", "tolerations", "securityContext"])
      expect(pod.spec[field], field).toEqual(spec[field]);
    const { image, env } = containers[0];
    expect(pod.spec["containers"]).toMatchObject(buckets.map(() => ({ image, env })));
    expect([componentOf(pod), swarmOf(pod)]).toEqual([componentOf(real), undefined]);
    for (const { container } of buckets) {
      const text = pod.metadata.annotations?.[`validatorswarm.io/${container}`] ?? "";
      const { credentials } = checkpointProgram.schema.parse(JSON.parse(text)).destination.s3!;
      if (credentials) expect(JSON.stringify(pod.spec["containers"])).toContain(`"mountPath":"/${credentials}"`);
    }
  }
});

test("a trial needs nothing that the operator has yet to make", () => {
  expect(planTrials(plan("production")).map(({ needs }) => needs)).toEqual(
    ["archiver", "archiver-eu", "checkpoints"].map((account) => [
      "ConfigMap bank-ca",
      `ServiceAccount ${account}`,
      "PriorityClass settlement",
    ]),
  );
  expect(planTrials(plan("quickstart"))).toEqual([]);
});
