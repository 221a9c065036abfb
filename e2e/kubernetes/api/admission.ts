/** Tests the CRDs on a real API server: which objects it admits or rejects, and with which messages. */
import assert from "node:assert/strict";
import { globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { invalidSpecs, withEdits } from "../../../operator/api/testing/invalid-specs.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { arrayAt, isRecord, numberAt, pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { namespace, type Suite } from "../api-clients-fixture.ts";

const root = join(import.meta.dirname, "../../..");
const definitions = ["validatorswarms", "swarmcheckpoints", "swarmexports", "nettingagents"];
const maxCrdBytes = 256 * 1024;
const quickstart: unknown = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));

export function defineAdmissionScenarios(suite: Suite): void {
  scenario("kubectl apply -f crds/: accepted with every rule, within the cost limits", () => testCrdInstall(suite));
  scenario("kubectl apply of every manifest, again and unchanged", () => testIdempotentApply(suite));
  scenario("specs that only the planner can reject are admitted", () => testPlannerSpecsAdmitted(suite));
  scenario("short name, category, columns and the scale subresource", () => testKubectlIntegration(suite));
}

/** The server would have refused a definition with a rule whose cost it cannot bound. */
async function testCrdInstall(suite: Suite): Promise<string> {
  const sizes: string[] = [];
  for (const plural of definitions) {
    const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.validatorswarm.io`;
    const found = bodyOf(await suite.send("GET", path));
    const wrong = arrayAt(found["status"], "conditions").filter(
      (each) => textAt(each, "type") === "NonStructuralSchema" && textAt(each, "status") === "True",
    );
    assert(wrong.length === 0, `${plural} is not structural: ${JSON.stringify(wrong)}`);
    // Client-side apply copies the whole object as JSON into an annotation, whose size is limited.
    const bytes = Buffer.byteLength(JSON.stringify(found));
    assert(bytes < maxCrdBytes, `${plural} has ${bytes} bytes`);
    sizes.push(`${plural} ${(bytes / 1024).toFixed(0)} KiB`);
  }
  await suite.kubectl(["apply", "--dry-run=server", "-f", join(root, "crds")]);
  return sizes.join(", ");
}

async function testIdempotentApply(suite: Suite): Promise<string> {
  const manifests = join(root, "manifests");
  const files = readdirSync(manifests).filter((name) => name.endsWith(".yaml") && !name.endsWith("-values.yaml"));
  // A dry run, because the two samples have sites of the same name.
  const sites = globSync(join(manifests, "{consortium,production}/!(terms).yaml"));
  await suite.kubectl([
    "apply",
    "--validate=strict",
    "-n",
    namespace,
    "--dry-run=server",
    ...sites.flatMap((file) => ["-f", file]),
  ]);
  const all = files.flatMap((name) => ["-f", join(manifests, name)]);
  await suite.kubectl(["apply", "--validate=strict", "-n", namespace, ...all]);
  const again = (await suite.kubectl(["apply", "-n", namespace, ...all])).trim().split("\n");
  const changed = again.filter((line) => !line.endsWith(" unchanged"));
  assert(changed.length === 0, changed.join("; "));
  const { metadata, spec } = bodyOf(await suite.send("GET", pathOf(validatorSwarms, namespace, "quickstart")));
  assert(generationOf({ metadata }) === 1, `generation ${generationOf({ metadata })}`);
  assert(isRecord(spec) && spec["faultModel"] === "Byzantine", "the server filled in no defaults");
  await suite.kubectl(["delete", "-n", namespace, ...all]);
  return `${again.length} objects of ${files.join(", ")}`;
}

async function testPlannerSpecsAdmitted(suite: Suite): Promise<string> {
  const planner = invalidSpecs.filter(({ layer }) => layer === "planner");
  for (const each of planner) {
    const query = { fieldValidation: "Strict", dryRun: "All" };
    const answer = await suite.send("POST", pathOf(validatorSwarms, namespace), withEdits(quickstart, each.set), query);
    assert(answer.kind === "ok", `${each.name} is refused: ${JSON.stringify(answer)}`);
  }
  return `${planner.length} admitted`;
}

async function testKubectlIntegration(suite: Suite): Promise<string> {
  await suite.kubectl(["apply", "-n", namespace, "-f", join(root, "manifests/quickstart.yaml")]);
  const one = pathOf(validatorSwarms, namespace, "quickstart");
  const patched = await writeStatus(suite, 4);
  const scale = bodyOf(await suite.send("GET", `${one}/scale`));
  assert(isRecord(scale["spec"]) && scale["spec"]["replicas"] === 4, JSON.stringify(scale));
  assert(textAt(scale["status"], "selector") === "app.kubernetes.io/instance=quickstart", JSON.stringify(scale));

  const columns = (await suite.kubectl(["get", "-n", namespace, "vsw"])).split("\n")[0]?.trim().split(/\s+/) ?? [];
  const wanted = ["NAME", "READY", "STATUS", "RELEASE", "ROLLOUT", "FROM", "TO", "SEATS", "DESIRED", "MAY-FAIL", "AGE"];
  assert(JSON.stringify(columns) === JSON.stringify(wanted), `columns ${columns.join(" ")}`);
  assert(/quickstart/.test(await suite.kubectl(["get", "-n", namespace, "swarms"])), "not in its category");

  // Weight 1 cannot be split among two seats: the rule also applies to the scale subresource.
  bodyOf(await suite.send("PATCH", one, { spec: { regions: regionsWithWeight(patched, 1) } }));
  const refused = await suite.plane.kubectl(["scale", "-n", namespace, "vsw/quickstart", "--replicas=7"]);
  assert(
    refused.code !== 0 && /cannot be split/.test(refused.stderr),
    `scale to 7: ${refused.stdout}${refused.stderr}`,
  );
  const patch = { spec: { replicas: 8, regions: regionsWithWeight(patched, 12) } };
  bodyOf(await suite.send("PATCH", one, patch));
  await suite.kubectl(["scale", "-n", namespace, "vsw/quickstart", "--replicas=7"]);
  await writeStatus(suite, 7);
  await suite.kubectl(["wait", "-n", namespace, "--for=condition=Ready", "vsw/quickstart", "--timeout=10s"]);
  await suite.kubectl(["delete", "-n", namespace, "vsw/quickstart"]);
  return "columns as documented; scale to 7 refused with weights of 1 and done with weights of 12";
}

/** Writes a status for the current generation, as the operator does. */
async function writeStatus(suite: Suite, replicas: number): Promise<Readonly<Record<string, unknown>>> {
  const one = pathOf(validatorSwarms, namespace, "quickstart");
  const generation = generationOf(bodyOf(await suite.send("GET", one)));
  const ready = {
    type: "Ready",
    status: "True",
    reason: "AllSeatsVoting",
    message: `${replicas} of ${replicas} seats vote.`,
    lastTransitionTime: "2026-01-01T00:00:00Z",
    observedGeneration: generation,
  };
  const selector = "app.kubernetes.io/instance=quickstart";
  return bodyOf(await suite.send("PATCH", `${one}/status`, { status: { replicas, selector, conditions: [ready] } }));
}

const generationOf = (object: Readonly<Record<string, unknown>>) => numberAt(object["metadata"], "generation") ?? 0;

function regionsWithWeight(swarm: Readonly<Record<string, unknown>>, weight: number): readonly unknown[] {
  return arrayAt(swarm["spec"], "regions").map((region) => (isRecord(region) ? { ...region, weight } : region));
}
