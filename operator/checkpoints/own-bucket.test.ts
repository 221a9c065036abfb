/** What whoever may only create a SwarmCheckpoint gets a pod for, beside the production sample. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { checkSwarmCheckpoint } from "../api/swarm-checkpoint.ts";
import { checkValidatorSwarm } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { swarmCheckpoints } from "../kube/kinds.ts";
import { planSwarmCheckpoints } from "./reconcile.ts";

const document = parse(readFileSync(join(import.meta.dirname, "../../manifests/production/frankfurt.yaml"), "utf8"));
const handover = { bucket: "handover", prefix: "auditor/", region: "eu-central-1" };
document.spec.objectStores.push({ name: "handover", ...handover, objectLock: { mode: "Governance", days: 30 } });
const checked = checkValidatorSwarm(document);
if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.problems));
const { spec } = checked.swarm;

const now = Date.UTC(2030, 0, 1);
const stored = (kind: string, name: string, content: object) => ({
  apiVersion: document.apiVersion,
  kind,
  metadata: {
    name,
    namespace: "bank",
    uid: name,
    resourceVersion: "1",
    creationTimestamp: new Date(now).toISOString(),
  },
  spec: content,
});
const swarm = stored("ValidatorSwarm", "frankfurt", spec);
const requestFor = (s3: object) => stored("SwarmCheckpoint", "mine", { swarm: "frankfurt", destination: { s3 } });

/** Returns "runs", or why the checkpoint does not. */
function outcomeOf(s3: object): string | undefined {
  const childrenOf: ObjectCache["childrenOf"] = (kind) => (kind === swarmCheckpoints ? [requestFor(s3)] : []);
  const objects: ObjectCache = { get: () => undefined, list: () => [swarm], childrenOf, hasReached: () => true };
  const input = { swarm, spec, objects, chainId: "ab".repeat(32), height: 5_000, held: "", before: undefined };
  const { actions, statuses } = planSwarmCheckpoints(input, now).plan;
  if (actions.some(({ kind }) => kind === "start")) return "runs";
  const stalled = statuses.get("mine")?.conditions.find(({ type, status }) => type === "Stalled" && status === "True");
  return stalled && `${stalled.reason}: ${stalled.message}`;
}

function storeOf(name: string | undefined) {
  const { name: _, ...bucket } = spec.objectStores.find((store) => store.name === name)!;
  return bucket;
}
const archive = storeOf(spec.archive?.destination.objectStore);
const checkpoints = storeOf(spec.checkpoints?.destination.objectStore);
const own = { credentialsSecret: "auditors-keys" };

test("a checkpoint with credentials of its own goes to a store that the swarm lists", () => {
  expect(outcomeOf({ ...handover, ...own, objectLock: { mode: "Governance", days: 30 } })).toBe("runs");
  expect(outcomeOf({ ...checkpoints, ...own, prefix: `${checkpoints.prefix}by-hand/` })).toBe("runs");
});

test.each([
  ["the archive's Secret", archive, "Secret archive-store belongs to swarm frankfurt"],
  ["the Secret of the swarm's checkpoints", checkpoints, "Secret checkpoint-store belongs to swarm frankfurt"],
  ["a component's certificate", { ...handover, credentialsSecret: "frankfurt-gateway-tls" }, "belongs to swarm"],
  ["the archive's bucket", { ...archive, ...own, prefix: `${archive.prefix}mine/` }, "holds no archive and no keys"],
  ["the bucket of the keys", { ...storeOf(spec.archive?.keyStore), ...own }, "holds no archive and no keys"],
  ["the place of the audit trails", { ...checkpoints, ...own }, "keeps its own records"],
  ["another bucket", { ...handover, ...own, bucket: "elsewhere" }, "must lie inside"],
  ["the same bucket at another host", { ...handover, ...own, endpoint: "https://else.example" }, "must lie inside"],
  ["another prefix", { ...handover, ...own, prefix: "" }, "must lie inside"],
  ["a longer lock", { ...handover, ...own, objectLock: { mode: "Governance", days: 36_500 } }, "longer or stricter"],
  ["a stricter lock", { ...handover, ...own, objectLock: { mode: "Compliance", days: 1 } }, "longer or stricter"],
])("a checkpoint gets no pod with %s", (_, s3, words) => {
  expect(outcomeOf(s3)).toMatch(new RegExp(`^ReferenceForbidden: .*${words}`));
});

test.each([
  `archive/v1/${"ab".repeat(32)}/heads/0`,
  "euro/archive//v1/",
  "archive/./v1/",
  "data-keys/",
  "erased/",
  `audit/${"ab".repeat(32)}/seat/`,
  "chunks/00/",
])("neither a checkpoint nor a swarm's store can have the prefix %s", (prefix) => {
  const problems = [{ field: expect.stringMatching(/\.prefix$/), message: expect.stringContaining("could lead into") }];
  expect(checkSwarmCheckpoint(requestFor({ ...archive, prefix }), true)).toMatchObject({ problems });
  const objectStores = spec.objectStores.map((store) => (store.name === "handover" ? { ...store, prefix } : store));
  expect(checkValidatorSwarm({ ...document, spec: { ...document.spec, objectStores } })).toMatchObject({ problems });
});

test.each([{}, { roleArn: "arn:aws:iam::111122223333:role/archive" }])(
  "a checkpoint cannot write as the swarm's ServiceAccount: %j",
  (identity) => expect(checkSwarmCheckpoint(requestFor({ ...handover, ...identity }), true).kind).toBe("invalid"),
);
