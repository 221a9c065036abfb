/**
 * The content of a key file: an ed25519 seed, or a reference to a key in a device, as a PKCS #11 URI (RFC 7512) or an
 * AWS KMS ARN. A reference is not secret. A further line `ml-dsa-65:SEED` adds a second key.
 */

/** A PKCS #11 token, and the PIN to use it. */
export interface TokenReference {
  readonly kind: "pkcs11";
  /** Path of the device's PKCS #11 module, a shared library. */
  readonly module: string;
  /** Values that identify the token, by the attributes of RFC 7512. */
  readonly labels: Readonly<Partial<Record<TokenLabel, string>>>;
  /** File with the PIN of the token's user. */
  readonly pinFile: string;
}

export type DeviceReference = TokenReference | { readonly kind: "aws-kms"; readonly region: string };

/** A private key in a device, identified by label, id or both. */
export interface ObjectReference {
  /** CKA_LABEL, or the ARN. */
  readonly object?: string;
  /** CKA_ID, hexadecimal. */
  readonly id?: string;
}

type FirstKey =
  /** 32 bytes. */
  | { readonly kind: "seed"; readonly seed: Uint8Array }
  | { readonly kind: "device"; readonly device: DeviceReference; readonly key: ObjectReference };

/** `secondSeed`: 32 bytes, of an ML-DSA-65 key. */
export type KeyReference = FirstKey & { readonly secondSeed?: Uint8Array };

export type ReferenceResult =
  | { readonly kind: "ok"; readonly reference: KeyReference }
  /** The reason contains only names of attributes, because the text may hold a secret. */
  | { readonly kind: "invalid"; readonly reason: string };

const tokenLabels = ["token", "serial", "model", "manufacturer"] as const;
type TokenLabel = (typeof tokenLabels)[number];

const isDevice = /^(pkcs11|arn):/;

/** True for text that names a key in a device, not a file. */
export const isDeviceReference = (text: string): boolean => isDevice.test(text);

/** Reads the content of a key file. */
export function parseReference(content: string): ReferenceResult {
  const [first = "", second, ...rest] = content.trim().split(/\s*\n\s*/);
  const read = parseFirstKey(first);
  if (read.kind === "invalid" || second === undefined) return read;
  const [, seed] = /^ml-dsa-65:([0-9a-fA-F]{64})$/.exec(second) ?? [];
  if (seed === undefined || rest.length > 0)
    return invalid("only one line may follow the first key: ml-dsa-65: and a seed of 64 hexadecimal digits");
  return ok({ ...read.reference, secondSeed: Buffer.from(seed, "hex") });
}

function parseFirstKey(text: string): ReferenceResult {
  if (/^[0-9a-fA-F]{64}$/.test(text)) return ok({ kind: "seed", seed: Buffer.from(text, "hex") });
  if (text.startsWith("pkcs11:")) return parseUri(text.slice("pkcs11:".length));
  if (text.startsWith("arn:")) return parseArn(text);
  return invalid("holds neither an ed25519 seed of 64 hexadecimal digits, nor a pkcs11: URI or the ARN of a KMS key");
}

const ok = (reference: KeyReference) => ({ kind: "ok", reference }) as const;
const invalid = (reason: string) => ({ kind: "invalid", reason }) as const;

/** Aliases are refused, because they can later stand for another key, which no chain knows. */
function parseArn(arn: string): ReferenceResult {
  const [, region] = /^arn:aws[\w-]*:kms:([a-z0-9-]+):\d{12}:key\/[\w-]+$/.exec(arn) ?? [];
  return region === undefined
    ? invalid("the ARN is none of a KMS key: arn:aws:kms:REGION:ACCOUNT:key/ID is wanted, and no alias")
    : ok({ kind: "device", device: { kind: "aws-kms", region }, key: { object: arn } });
}

const known = [...tokenLabels, "object", "id", "type", "module-path", "pin-source"];

function parseUri(uri: string): ReferenceResult {
  const [path = "", ...query] = uri.split("?");
  const parts = [...path.split(";"), ...query.join("?").split("&")].filter((part) => part !== "");
  const attributes = new Map<string, string>();
  for (const part of parts) {
    const [name = "", ...value] = part.split("=");
    if (name === "pin-value")
      return invalid(
        "pin-value shows the PIN to any reader of this URI: put it into a file, and name that with pin-source",
      );
    if (!known.includes(name))
      return invalid(
        `the pkcs11: URI has ${/^[\w-]{1,40}$/.test(name) ? name : "an attribute"} that is not known here: ${known.join(", ")} are`,
      );
    if (attributes.has(name)) return invalid(`the pkcs11: URI has ${name} twice`);
    attributes.set(name, value.join("="));
  }
  const decoded = new Map<string, string>();
  for (const [name, value] of attributes) {
    const text = name === "id" ? bytesOf(value)?.toString("hex") : textOf(value);
    if (!text) return invalid(`the pkcs11: URI has ${name} without a value that can be read`);
    decoded.set(name, text);
  }
  return referenceOf(decoded);
}

function referenceOf(attributes: ReadonlyMap<string, string>): ReferenceResult {
  const pick = <Name extends string>(names: readonly Name[]) =>
    Object.fromEntries(
      names.flatMap((name) => (attributes.has(name) ? [[name, attributes.get(name)]] : [])),
    ) as Partial<Record<Name, string>>;
  const missing = (what: string) => invalid(`the pkcs11: URI lacks ${what}`);
  const module = attributes.get("module-path");
  const pinSource = attributes.get("pin-source");
  const labels = pick(tokenLabels);
  const key = pick(["object", "id"]);
  if (labels.token === undefined && labels.serial === undefined) return missing("the token's label: token=…");
  if (key.object === undefined && key.id === undefined) return missing("the key's label: object=…");
  if (module === undefined) return missing("the path of the device's PKCS #11 module: module-path=…");
  if (pinSource === undefined) return missing("the file with the PIN: pin-source=file:…");
  if ((attributes.get("type") ?? "private") !== "private")
    return invalid("the pkcs11: URI names no private key: type=private is wanted, or no type");
  const pinFile = pinSource.replace(/^file:(\/\/(?=\/))?/, "");
  return ok({ kind: "device", device: { kind: "pkcs11", module, labels, pinFile }, key });
}

function textOf(value: string): string | undefined {
  try {
    return decodeURIComponent(value);
  } catch {
    return undefined;
  }
}

/** An id is a byte string whose bytes other than letters are percent-encoded. */
function bytesOf(value: string): Buffer | undefined {
  if (!/^(%[0-9a-fA-F]{2}|[\w.~:[\]@!$'()*+,=&-])*$/.test(value)) return undefined;
  return Buffer.from(
    value.replace(/%(..)/g, (_, byte: string) => String.fromCharCode(Number.parseInt(byte, 16))),
    "latin1",
  );
}
