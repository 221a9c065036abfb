/** `swarm report NAME`: a support bundle without secrets or personal data. */
import { existsSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { stringify } from "yaml";
import { buildTar } from "../../../lib/tar.ts";
import { explanationName, readExplanation } from "../../../operator/api/plan-explanation-config-map.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { arrayAt, objectId, type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { getObject } from "../../cluster/api-reads.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import { type Output, writeJson } from "../../output/output.ts";
import { describeVersion } from "../../version.ts";
import type { ReportResult } from "../json-output-schemas.ts";
import { collectObjects, type Gap, logSourcesOf, readLog } from "./collect.ts";
import { discloseLogLine } from "./disclosed-logs.ts";
import { discloseValue, vocabularyOf } from "./disclosed-objects.ts";
import type { Vocabulary } from "./disclosed-text.ts";

export interface ReportOptions {
  /** Default: named after the swarm and the time. */
  readonly file?: string;
  /** Lines from the end of each log; 0 for no logs. */
  readonly tail: number;
  readonly operatorNamespace: string;
}

/** Size of all logs together before compression, bytes. Each log gets an equal part. */
const maxLogBytes = 64 * 2 ** 20;
/** A node that does not answer holds up each of its logs until a timeout, so several are read at once. */
const parallelLogs = 8;

/** Texts by their paths in the bundle. */
type Files = Map<string, string>;
type Objects = ReadonlyMap<string, readonly StoredObject[]>;

export async function writeReport(
  cluster: ClusterAccess,
  name: string,
  options: ReportOptions,
  output: Output,
): Promise<ExitCode> {
  const createdAt = new Date().toISOString().replace(/\.\d+/, "");
  const folder = `${name}-report-${createdAt.replaceAll(/[-:]/g, "")}`;
  const { file = `${folder}.tar.gz` } = options;
  if (existsSync(file)) return output.fail(exitCodes.usage, `${file} exists already. Name another with --file.`);
  const swarm = await getObject(cluster, validatorSwarms, name, `swarm ${name}`);
  if (swarm.kind === "failed") return output.fail(swarm.code, swarm.reason);

  const gaps: Gap[] = [];
  const objects = await collectObjects(cluster, name, options.operatorNamespace, gaps);
  objects.set("swarm", [swarm.object]);
  const vocabulary = vocabularyOf([...objects.values()].flat());
  const files = objectFiles(name, objects, vocabulary, gaps);
  const logs = { objects, vocabulary, tail: options.tail, swarm: objectId(cluster.namespace, name) };
  if (options.tail > 0) await addLogs(cluster, logs, files, gaps);
  const operatorImages = (objects.get("operator/pods") ?? [])
    .map((pod) => discloseValue(ownContainerOf(pod), vocabulary))
    .map((container) => textAt(container, "image"));
  const summary = {
    name,
    namespace: cluster.namespace,
    createdAt,
    plugin: describeVersion(),
    operatorImages: [...new Set(operatorImages)],
    gaps,
  };
  files.set("summary.yaml", stringify(summary));

  const entries = [...files].map(([path, text]) => ({ path: `${folder}/${path}`, contents: Buffer.from(text) }));
  const archive = gzipSync(buildTar(entries));
  const failure = await createFile(file, archive);
  if (failure) return output.fail(exitCodes.usage, `${file} cannot be written: ${failure}`);
  showResult({ name, namespace: cluster.namespace, file, files: files.size, bytes: archive.length, gaps }, output);
  return exitCodes.ok;
}

function objectFiles(name: string, objects: Objects, vocabulary: Vocabulary, gaps: Gap[]): Files {
  const yamlOf = (values: readonly unknown[]) =>
    values.map((each) => stringify(discloseValue(each, vocabulary), { lineWidth: 0 })).join("---\n");
  const files: Files = new Map([...objects].map(([path, each]) => [`${path}.yaml`, yamlOf(each)]));
  const record = objects.get("objects/configmaps")?.find(({ metadata }) => metadata.name === explanationName(name));
  const explanation = readExplanation(record?.["data"]);
  if (explanation) files.set("plan.yaml", yamlOf([explanation]));
  else gaps.push({ what: "the operator's plan", why: `ConfigMap ${explanationName(name)} was not found` });
  return files;
}

/** A service mesh may have put its proxy first. */
function ownContainerOf({ spec }: StoredObject): unknown {
  const containers = arrayAt(spec, "containers");
  return containers.find((each) => textAt(each, "name") === "operator") ?? containers[0];
}

interface LogsRequest {
  readonly objects: Objects;
  readonly vocabulary: Vocabulary;
  readonly tail: number;
  /** `NAMESPACE/NAME`. */
  readonly swarm: string;
}

async function addLogs(
  cluster: ClusterAccess,
  { objects, vocabulary, tail, swarm }: LogsRequest,
  files: Files,
  gaps: Gap[],
): Promise<void> {
  const operators = objects.get("operator/pods") ?? [];
  const sources = [
    ...operators.flatMap((pod) => logSourcesOf(pod, textAt(ownContainerOf(pod), "name"))),
    ...(objects.get("objects/pods") ?? []).flatMap((pod) => logSourcesOf(pod)),
  ];
  const queue = sources.values();
  async function work(): Promise<void> {
    for (const source of queue) {
      const isOperator = operators.includes(source.pod);
      const path = `${isOperator ? "operator" : "logs"}/${source.pod.metadata.name}${source.previous ? ".previous" : ""}.jsonl`;
      let text = "";
      const why = await readLog(cluster, source, tail, (line) => {
        const disclosed = discloseLogLine(line, vocabulary, isOperator ? swarm : undefined);
        if (disclosed === undefined) return true;
        if (text.length + disclosed.length >= maxLogBytes / sources.length) return false;
        text += `${disclosed}\n`;
        return true;
      });
      if (text !== "" || why === "") files.set(path, text);
      if (why !== "") gaps.push({ what: path, why });
    }
  }
  await Promise.all(Array.from({ length: parallelLogs }, work));
}

/** Never replaces a file, nor follows a link. Returns the system's error, if any. */
async function createFile(file: string, contents: Uint8Array): Promise<string | undefined> {
  let isCreated = false;
  try {
    await using handle = await open(file, "wx", 0o600);
    isCreated = true;
    await handle.writeFile(contents);
    return undefined;
  } catch (error) {
    if (isCreated) await rm(file, { force: true });
    return (error as Error).message;
  }
}

function showResult(result: ReportResult, output: Output): void {
  if (output.json) {
    writeJson(output, result);
    return;
  }
  const { file, files, bytes, gaps } = result;
  output.line(`Wrote ${file}: ${files} files, ${Math.ceil(bytes / 1_024)} KiB.`);
  if (gaps.length > 0) output.line(["It lacks:", ...gaps.map(({ what, why }) => `  ${what}: ${why}`)].join("\n"));
  output.line("Secrets, payments and names of people are left out. Names of hosts, images and banks are in it.");
}
