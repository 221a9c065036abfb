/** Turns files into objects to send. Every mistake is found before anything is sent. */
import { parseAllDocuments } from "yaml";
import { checkExtension } from "../../operator/api/extension.ts";
import { extensionApis } from "../../operator/api/extension-apis.ts";
import { checkSwarmCheckpoint } from "../../operator/api/swarm-checkpoint.ts";
import type { Problem } from "../../operator/api/validation-errors.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { extensionKinds, swarmCheckpoints, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, type Kind, type KubeObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { readInput } from "../client/read-file.ts";
import { isName, nameRule } from "../cluster/object-name-validation.ts";

/** One object of a file. */
export interface Manifest {
  readonly file: string;
  readonly kind: Kind;
  /** The object as its author wrote it: the server adds defaults, so that they can change there. */
  readonly object: KubeObject;
}

/** The problems of one document of a file. */
export interface InvalidManifest {
  readonly file: string;
  /** `ValidatorSwarm/quickstart`, as far as it can be read. */
  readonly name: string;
  readonly problems: readonly Problem[];
}

export interface ReadManifests {
  readonly manifests: readonly Manifest[];
  readonly invalid: readonly InvalidManifest[];
}

/** Largest file, bytes. */
const maxBytes = 4 << 20;

type Check = (
  document: unknown,
) => { readonly kind: "ok" } | { readonly kind: "invalid"; readonly problems: readonly Problem[] };

const kinds: Readonly<Record<string, { readonly kind: Kind; readonly check: Check }>> = {
  ValidatorSwarm: { kind: validatorSwarms, check: checkValidatorSwarm },
  SwarmCheckpoint: { kind: swarmCheckpoints, check: checkSwarmCheckpoint },
  ...Object.fromEntries(
    extensionApis.map((api) => {
      const kind = extensionKinds.find((each) => each.kind === api.kind)!;
      return [api.kind, { kind, check: (document: unknown) => checkExtension(api, document) }];
    }),
  ),
};

/** Reads files, `-` for standard input; objects without a namespace get the given one. */
export function readManifests(files: readonly string[], namespace: string): ReadManifests {
  const read = files.map((file) => readFile(file, namespace));
  const manifests = read.flatMap((each) => each.manifests);
  const invalid = read.flatMap((each) => each.invalid);
  if (manifests.length + invalid.length > 0) return { manifests, invalid };
  return { manifests, invalid: [{ file: files.join(", "), name: "", problems: [fileProblem("The file is empty.")] }] };
}

const fileProblem = (message: string): Problem => ({ field: "", message });

function readFile(file: string, namespace: string): ReadManifests {
  const refuse = (message: string) => ({
    manifests: [],
    invalid: [{ file, name: "", problems: [fileProblem(message)] }],
  });
  const content = readInput(file);
  if (content === undefined) return refuse("The file cannot be read.");
  if (content.length > maxBytes) return refuse(`The file is larger than ${maxBytes} bytes.`);
  const documents = [...parseAllDocuments(content.toString("utf8"), { strict: true, uniqueKeys: true })];
  const manifests: Manifest[] = [];
  const invalid: InvalidManifest[] = [];
  for (const document of documents) {
    const [error] = document.errors;
    if (error) {
      const line = error.linePos ? ` (line ${error.linePos[0].line})` : "";
      const sentence = error.message.split("\n")[0]?.replace(/[:.]\s*$/, "");
      return refuse(`The file is not valid YAML${line}: ${sentence}. Correct it there.`);
    }
    let value: unknown;
    try {
      value = document.toJS({ maxAliasCount: 100 });
    } catch {
      return refuse("The file's YAML aliases expand to too much data. Write the values out.");
    }
    // A document between two `---` may be empty.
    if (value === null || value === undefined) continue;
    const checked = checkDocument(file, value, namespace);
    if ("problems" in checked) invalid.push(checked);
    else manifests.push(checked);
  }
  return { manifests, invalid };
}

function checkDocument(file: string, value: unknown, namespace: string): Manifest | InvalidManifest {
  const metadata = isRecord(value) && isRecord(value["metadata"]) ? value["metadata"] : {};
  const type = textAt(value, "kind");
  const name = `${type}/${textAt(metadata, "name")}`;
  const known = kinds[type];
  if (!known || !isRecord(value)) {
    const message = `Must be one of ${Object.keys(kinds).join(", ")}. Other objects are applied with kubectl apply.`;
    return { file, name: type === "" ? "" : name, problems: [{ field: "kind", message }] };
  }
  const checked = known.check(value);
  const misnamed = ["name", "namespace"].filter((field) => {
    const given = metadata[field];
    return typeof given === "string" && given !== "" && !isName(given);
  });
  const problems = [
    ...misnamed.map((field) => ({ field: `metadata.${field}`, message: nameRule })),
    ...(checked.kind === "invalid" ? checked.problems : []),
  ];
  if (problems.length > 0) return { file, name, problems };
  return { file, kind: known.kind, object: stripServerFields(known.kind, value, metadata, namespace) };
}

/**
 * Removes fields that a server had added to the object: the server would refuse them, or count them as the author's.
 */
function stripServerFields(kind: Kind, value: Readonly<Record<string, unknown>>, metadata: unknown, namespace: string) {
  const meta = isRecord(metadata) ? metadata : {};
  const kept = Object.fromEntries(
    ["labels", "annotations"].flatMap((field) => (meta[field] === undefined ? [] : [[field, meta[field]]])),
  );
  return {
    apiVersion: `${kind.group}/${kind.version}`,
    kind: kind.kind,
    metadata: { name: textAt(meta, "name"), namespace: textAt(meta, "namespace") || namespace, ...kept },
    spec: value["spec"],
  };
}
