/**
 * Decides which parts of Kubernetes objects may leave the bank. Texts are left out unless their field is listed here,
 * so a field that is added later is safe until somebody lists it.
 */
import { isRecord, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { orderedByAnnotation } from "../../../operator/objects/names.ts";
import { discloseCodes, discloseSentence, omitted, type Vocabulary } from "./disclosed-text.ts";

const fields = (names: string): ReadonlySet<string> => new Set(names.split(/\s+/));

/** Fields that name a part of the installation. */
const names = fields(
  `name namespace image imageID nodeName seat seats identity successor region secretName configMapName claimName storageClassName swarm
  serviceAccountName priorityClassName revision credentialsSecret objectStore keyStore loadBalancerClass`,
);
/** Fields with one of a few fixed words, a quantity, a time, or a digest of public data. */
const plain = fields(
  `apiVersion kind uid resourceVersion type status state phase stage role voting reason action topic outcome strategy
  faultModel logLevel keyExchange retainPolicy timeoutPolicy schedule zones bic chainId stateRoot release fromRelease toRelease version from to
  cpu memory storage size sizeLimit qosClass accessModes volumeMode mountPath protocol port targetPort policyTypes
  externalTrafficPolicy imagePullPolicy restartPolicy topologyKey whenUnsatisfiable operator effect finalizers`,
);
const sentences = fields("message note what underWay");
/** These have balances, accounts and governors' names, earlier specs, and the names of users' programs. */
const dropped = fields("genesis managedFields");
const labelMaps = fields("labels annotations matchLabels selector nodeSelector");
/** Labels and annotations whose values the operator or Kubernetes chooses. */
const ownKey =
  /^(app\.kubernetes\.io\/(name|instance|component|managed-by|version)|(topology\.)?kubernetes\.io\/(zone|region|hostname|metadata\.name)|validatorswarm\.io\/(seat|role|generation|region|revision|applied|archiver|image|resources|placing|storage-class|requested-size))$/;

const isTime = (text: string) => /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text);
const isWord = (text: string) => /^[\w.:/*, -]{0,512}(@sha256:[0-9a-f]{64})?$/.test(text);

/** `path`: the fields that lead to the text, its own last. */
function discloseText(text: string, path: readonly string[], vocabulary: Vocabulary): string {
  const field = path.at(-1) ?? "";
  const parent = path.at(-2) ?? "";
  if (labelMaps.has(parent)) return ownKey.test(field) && isWord(text) ? text : omitted;
  // A ConfigMap's keys are not fields, whatever they are called.
  if (path[0] === "data" || path[0] === "binaryData") return omitted;
  // A container that fails leaves the end of its log here.
  if (parent === "terminated" && field === "message") return discloseCodes(text);
  if (sentences.has(field)) return discloseSentence(text, vocabulary);
  // A webhook's path and query often are its only credentials.
  if (/^https?:\/\//.test(text)) return URL.canParse(text) ? `${new URL(text).origin}/${omitted}` : omitted;
  if (field === "reason" && text.includes(" ")) return discloseSentence(text, vocabulary);
  return text === "" || isTime(text) || ((names.has(field) || plain.has(field)) && isWord(text)) ? text : omitted;
}

/** Returns a JSON value with its structure, numbers and flags, and with only the texts that may leave. */
export function discloseValue(value: unknown, vocabulary: Vocabulary, path: readonly string[] = []): unknown {
  if (typeof value === "string") return discloseText(value, path, vocabulary);
  if (Array.isArray(value)) return value.map((each) => discloseValue(each, vocabulary, path));
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([field, each]) => [
      field,
      dropped.has(field) ? omitted : discloseValue(each, vocabulary, [...path, field]),
    ]),
  );
}

/** Fields that hold a user's name, or a value that may be a credential. */
const confidential = fields("value args command by user");

/** Collects the words that a message about these objects may quote. */
export function vocabularyOf(objects: readonly StoredObject[]): Vocabulary {
  const shown = new Set<string>();
  const withheld = new Set<string>();
  function visit(value: unknown, field: string, parent: string): void {
    if (dropped.has(field)) return;
    if (Array.isArray(value)) for (const each of value) visit(each, field, parent);
    else if (isRecord(value)) for (const [name, each] of Object.entries(value)) visit(each, name, field);
    else if (typeof value !== "string") return;
    else if (field === orderedByAnnotation) for (const user of usersIn(value)) withheld.add(user);
    else if (labelMaps.has(parent) ? !ownKey.test(field) : confidential.has(field) || field.endsWith("By"))
      withheld.add(value);
    else if (names.has(field) && parent !== "data" && isWord(value)) shown.add(value);
  }
  for (const object of objects) visit(object, "", "");
  // A variable's value of `2` must not hide every count of two.
  return { shown, withheld: new Set([...withheld].filter((word) => !/^\d{1,3}$/.test(word))) };
}

/** Each line names a command, perhaps a generation, and then its author. */
const usersIn = (record: string) => record.split("\n").flatMap((line) => line.split(" ").slice(1));
