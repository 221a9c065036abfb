/** The checks of one swarm: the operator, rights, all that its spec names, and its buckets. */
import { readStatus } from "../../../operator/api/status.ts";
import type { ValidatorSwarmSpec } from "../../../operator/api/validator-swarm.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { configMaps, pods, secrets, validatorSwarms } from "../../../operator/kube/kinds.ts";
import {
  type KubeObject,
  pathOf,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { checkAuthorities, checkCallers } from "../../../operator/needs/access.ts";
import { type Check, checkGenesisKeys, checkNeed, pathOfNeed } from "../../../operator/needs/check.ts";
import { type Chain, listNeeds, type Need } from "../../../operator/needs/list.ts";
import { genesisName, institutionKeys, trialClientFiles } from "../../../operator/objects/names.ts";
import { askMajority, institutionKeysIn } from "../../../operator/observe/reports/institution-keys.ts";
import { directoryRecord } from "../../../operator/sites/records.ts";
import { getObject, requestTimeoutMs, sendRequest } from "../../cluster/api-reads.ts";
import { readMembers } from "../../cluster/recorded-members.ts";
import { type Right, reviewRights } from "../../cluster/rights.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import { connectValidators } from "../../cluster/validator-client.ts";
import { exitCodes } from "../../output/exit-codes.ts";
import { checkOperator, checksOfRights } from "./operator.ts";
import { runTrial, type TrialOptions, untried } from "./run-trial.ts";
import { planTrials } from "./trial-pods.ts";

export interface CheckOptions extends TrialOptions {
  readonly operatorNamespace: string | undefined;
  /** Whether the API server has accepted the spec, or would. */
  readonly isAdmitted: boolean;
}

/** `cluster` has the swarm's namespace. */
export async function checkSwarm(
  cluster: ClusterAccess,
  object: KubeObject,
  spec: ValidatorSwarmSpec,
  options: CheckOptions,
): Promise<readonly Check[]> {
  const { name } = object.metadata;
  const swarm = { ...object, metadata: { uid: "", resourceVersion: "", ...object.metadata } };
  const [operator, stored, genesis] = await Promise.all([
    checkOperator(cluster, options.operatorNamespace),
    getObject(cluster, validatorSwarms, name, name),
    getObject(cluster, configMaps, genesisName(name), genesisName(name)),
  ]);
  const read = readStatus(stored.kind === "got" ? stored.object["status"] : undefined);
  const status = read.kind === "damaged" ? undefined : read.status;
  const hasChain = genesis.kind === "got" || (genesis.code !== exitCodes.notFound && Boolean(status?.chainId));
  const members = await readMembers(cluster, name, status?.stateVersion);
  const operatorKey = members?.holders?.find((holder) => holder.name === name)?.operator;
  const chain = hasChain ? await readChain(cluster, swarm, operatorKey) : undefined;
  const image = spec.image ?? status?.image ?? (await ifAdmitted(cluster, object, operator.image));
  const planned = { swarm, spec, platform: clusterPlatform(image ?? "", "") };
  const needs = listNeeds({ ...planned, chain, issuesCertificates: operator.issuesCertificates });
  const ofNeeds = await Promise.all(
    needs.map(async (need) => {
      const answer = await sendRequest(cluster, { method: "GET", path: pathOfNeed(need, cluster.namespace) });
      return checkNeed(need, answer, hasChain);
    }),
  );
  const trials = planTrials({ ...planned, spec: hasChain ? { ...spec, restoreFrom: undefined } : spec });
  const ofBuckets = trials.map((trial) => {
    // The pod would run the manifest's image with the swarm's credentials, which the installation may forbid.
    if (!options.isAdmitted)
      return untried(trial, "No pod is run for a manifest that the API server has not accepted.");
    if (image === undefined) return untried(trial, "The swarm's image is not known.", "Set spec.image.");
    const lacking = ofNeeds.filter(({ subject, result }) => result === "missing" && trial.needs.includes(subject));
    if (lacking.length > 0) return untried(trial, `Its pod needs ${lacking.map(({ subject }) => subject).join(", ")}.`);
    return runTrial(cluster, trial, options);
  });
  const review = await reviewRights(cluster, rightsOfUser(needs, trials.length > 0));
  return [
    ...operator.checks,
    ...checksOfRights("your rights", review, "Ask the cluster's administrator for them."),
    ...ofNeeds,
    ...(hasChain ? [] : await checkGenesis(cluster, name, spec)),
    ...(await Promise.all(ofBuckets)).flat(),
  ];
}

async function checkGenesis(cluster: ClusterAccess, name: string, spec: ValidatorSwarmSpec): Promise<readonly Check[]> {
  const secret = institutionKeys(name);
  const found = spec.trialKeys ? await getObject(cluster, secrets, secret, secret) : undefined;
  // The operator adds no trial client to a Secret that exists.
  const hasTrialClient =
    found !== undefined && (found.kind !== "got" || textAt(found.object["data"], trialClientFiles.cert) !== "");
  return [
    ...checkGenesisKeys(spec, name, Date.now()),
    ...checkAuthorities(spec, Date.now()),
    ...checkCallers(spec, hasTrialClient),
  ];
}

/**
 * Returns the operator's image if the installation's policy would let the spec name it. Any tenant can give a Deployment
 * the operator's label, and the image runs with the buckets' credentials.
 */
async function ifAdmitted(cluster: ClusterAccess, object: KubeObject, image: string | undefined) {
  if (image === undefined) return undefined;
  const { apiVersion, kind, metadata } = object;
  const value = { apiVersion, kind, metadata: { name: metadata.name }, spec: { ...Object(object["spec"]), image } };
  const answer = await sendRequest(cluster, {
    method: "PATCH",
    path: pathOf(validatorSwarms, cluster.namespace, metadata.name),
    query: { fieldManager: "swarm-preflight", force: true, dryRun: "All" },
    body: { type: "application/apply-patch+yaml", value },
  });
  return answer.kind === "ok" ? image : undefined;
}

/** The rights to apply a swarm, and to make these checks. */
function rightsOfUser(needs: readonly Need[], runsPods: boolean): readonly Right[] {
  return [
    { kind: validatorSwarms, verbs: ["get", "create", "patch"] },
    ...needs.map(({ kind, name }) => (name === "" ? { kind, verbs: ["list"] } : { kind, name, verbs: ["get"] })),
    ...(runsPods ? [{ kind: pods, verbs: ["create", "get", "delete"] }] : []),
  ];
}

/** What cannot be read is left out, and the keys that it is about count as unknown. */
async function readChain(cluster: ClusterAccess, swarm: StoredObject, operatorKey: string | undefined): Promise<Chain> {
  const sites = await getObject(cluster, configMaps, directoryRecord.name(swarm), "");
  const found = await connectValidators(() => ({ kind: "found", cluster }), { swarm: swarm.metadata.name });
  const validators = found.kind === "found" ? found.validators : [];
  const institutionKeys = await askMajority(
    validators.map(
      ({ settlement }) =>
        () =>
          settlement.getDirectory({}, { timeoutMs: requestTimeoutMs }).then(institutionKeysIn),
    ),
  );
  for (const each of validators) each.close();
  const directory = sites.kind === "got" ? directoryRecord.parse(sites.object) : undefined;
  return { operatorKey, institutionKeys, directory };
}
