/**
 * The part of PKCS #11 (OASIS, versions 2.40 and 3.0) that ed25519 signatures need, called in the device's own module.
 * Memory is laid out as on 64-bit Linux: CK_ULONG and pointers have 8 bytes, little-endian.
 */
import koffi from "koffi";
import { DeviceError } from "./device-error.ts";
import type { DeviceSession } from "./device-process-client.ts";
import type { ObjectReference, TokenReference } from "./key-reference-parser.ts";

/** Positions in CK_FUNCTION_LIST, and types of the arguments. */
const functions = {
  C_Initialize: [0, ["void *"]],
  C_GetSlotList: [4, ["uint8", "void *", "void *"]],
  C_GetTokenInfo: [6, ["ulong", "void *"]],
  C_OpenSession: [12, ["ulong", "ulong", "void *", "void *", "void *"]],
  C_Login: [18, ["ulong", "ulong", "void *", "ulong"]],
  C_GetAttributeValue: [24, ["ulong", "ulong", "void *", "ulong"]],
  C_FindObjectsInit: [26, ["ulong", "void *", "ulong"]],
  C_FindObjects: [27, ["ulong", "void *", "ulong", "void *"]],
  C_FindObjectsFinal: [28, ["ulong"]],
  C_SignInit: [42, ["ulong", "void *", "ulong"]],
  C_Sign: [43, ["ulong", "void *", "ulong", "void *", "void *"]],
} as const;

type FunctionName = keyof typeof functions;
type Argument = bigint | number | Uint8Array | null;
/** Calls a function; throws when the result is not CKR_OK. */
type Call = (name: FunctionName, ...values: readonly Argument[]) => void;

/** CKR_ values of errors that a person can fix. */
const results: Readonly<Record<number, string>> = {
  48: "CKR_DEVICE_ERROR",
  50: "CKR_DEVICE_REMOVED",
  104: "CKR_KEY_FUNCTION_NOT_PERMITTED",
  112: "CKR_MECHANISM_INVALID",
  160: "CKR_PIN_INCORRECT",
  161: "CKR_PIN_INVALID",
  162: "CKR_PIN_LEN_RANGE",
  163: "CKR_PIN_EXPIRED",
  164: "CKR_PIN_LOCKED",
  224: "CKR_TOKEN_NOT_PRESENT",
};
const refusedPins = [160, 161, 162, 163, 164];

/** Values of CKA_, CKO_, CKK_ and CKM_ constants. */
const attribute = { class: 0, label: 3, keyType: 0x100, id: 0x102, point: 0x181 } as const;
const classes = { publicKey: 2, privateKey: 3 } as const;
const edwards = 0x40;
const eddsa = 0x1057;
/** Token flags: one more wrong PIN locks the token; the token is locked. */
const finalTry = 0x20000;
const locked = 0x40000;
const serialSession = 4;
const user = 1;

/** Loads the module, finds the token and logs in. Call it once in a process. */
export function openToken({ module, labels }: TokenReference, pin: string): DeviceSession {
  const call = loadModule(module);
  call("C_Initialize", null);
  const slot = findSlot(call, labels);
  const opened = ulong();
  call("C_OpenSession", slot, serialSession, null, null, opened);
  const session = opened.readBigUInt64LE();
  const secret = Buffer.from(pin);
  call("C_Login", session, user, secret, secret.length);
  const handles = new Map<string, bigint>();
  const handleOf = (key: ObjectReference) => handles.get(JSON.stringify(key)) ?? findKey(call, session, key);
  return {
    find(key) {
      const handle = findKey(call, session, key);
      handles.set(JSON.stringify(key), handle);
      return publicKeyOf(call, session, handle, key);
    },
    sign(key, bytes) {
      const mechanism = Buffer.alloc(24);
      mechanism.writeBigUInt64LE(BigInt(eddsa));
      call("C_SignInit", session, mechanism, handleOf(key));
      const signature = Buffer.alloc(64);
      call("C_Sign", session, Buffer.from(bytes), bytes.length, signature, ulong(signature.length));
      return signature;
    },
  };
}

function loadModule(module: string): Call {
  const list = ulong();
  try {
    // `deep` makes the module prefer its own libraries to those of the same names in Node.
    koffi.load(module, { deep: true }).func("C_GetFunctionList", "ulong", ["void *"])(list);
  } catch (error) {
    throw new DeviceError("session", `${module} is no PKCS #11 module that can be loaded: ${String(error)}`);
  }
  const functionOf = ([position, types]: (typeof functions)[FunctionName]) =>
    koffi.decode(
      BigInt(koffi.decode.uint64(list.readBigUInt64LE() + BigInt(8 * (position + 1)))),
      koffi.proto("ulong", [...types]),
    );
  const known = new Map(Object.entries(functions).map(([name, entry]) => [name, functionOf(entry)]));
  return (name, ...values) => {
    const result = Number(known.get(name)(...values));
    if (result === 0) return;
    const fault = refusedPins.includes(result) ? "pin" : "session";
    throw new DeviceError(fault, `the token answers ${name} with ${results[result] ?? `0x${result.toString(16)}`}`);
  };
}

/** Allocates a CK_ULONG for a module to write. */
function ulong(value = 0): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
}

/** Ranges of the texts in CK_TOKEN_INFO, which are padded with blanks. */
const texts = { token: [0, 32], manufacturer: [32, 64], model: [64, 80], serial: [80, 96] } as const;

/** Returns a token's info; undefined for one that does not report any, which cannot be ours. */
function tokenIn(call: Call, slot: bigint) {
  const info = Buffer.alloc(256);
  try {
    call("C_GetTokenInfo", slot, info);
  } catch {
    return undefined;
  }
  const text = (name: keyof typeof texts) => info.toString("utf8", ...texts[name]).replace(/[ \0]+$/, "");
  return { slot, text, flags: Number(info.readBigUInt64LE(96)) };
}

/** Finds the slot by the token's labels, because slot numbers change. */
function findSlot(call: Call, labels: TokenReference["labels"]): bigint {
  const count = ulong();
  call("C_GetSlotList", 1, null, count);
  const slots = Buffer.alloc(8 * Number(count.readBigUInt64LE()));
  call("C_GetSlotList", 1, slots, count);
  const tokens = Array.from({ length: Number(count.readBigUInt64LE()) }, (_, at) =>
    slots.readBigUInt64LE(8 * at),
  ).flatMap((slot) => tokenIn(call, slot) ?? []);
  const wanted = Object.entries(labels);
  const found = tokens.filter(({ text }) =>
    wanted.every(([name, value]) => text(name as keyof typeof texts) === value),
  );
  const [token, ...more] = found;
  const names = wanted.map(([name, value]) => `${name}=${value}`).join(";");
  if (!token || more.length > 0) {
    const there = tokens.map(({ text }) => text("token") || "one without a label").join(", ");
    throw new DeviceError("session", `the device has ${found.length} tokens with ${names}; there: ${there || "none"}`);
  }
  if (token.flags & locked)
    throw new DeviceError("session", `the token ${names} is locked: its security officer can give it another PIN`);
  if (token.flags & finalTry)
    throw new DeviceError(
      "session",
      `one more wrong PIN locks the token ${names}: log in by hand, which takes that back`,
    );
  return token.slot;
}

/** Allocates CK_ATTRIBUTE structures with their values behind them, in one piece of memory. */
function template(attributes: readonly (readonly [type: number, value: Uint8Array])[]): Buffer {
  const values = Buffer.concat(attributes.map(([, value]) => value));
  const bytes = Buffer.alloc(24 * attributes.length + values.length);
  let at = 24 * attributes.length;
  values.copy(bytes, at);
  for (const [index, [type, value]] of attributes.entries()) {
    bytes.writeBigUInt64LE(BigInt(type), 24 * index);
    bytes.writeBigUInt64LE(koffi.address(bytes) + BigInt(at), 24 * index + 8);
    bytes.writeBigUInt64LE(BigInt(value.length), 24 * index + 16);
    at += value.length;
  }
  return bytes;
}

/** Returns the handles of matching objects, at most two. */
function findObjects(call: Call, session: bigint, wanted: Parameters<typeof template>[0]): readonly bigint[] {
  const found = Buffer.alloc(16);
  const count = ulong();
  call("C_FindObjectsInit", session, template(wanted), wanted.length);
  call("C_FindObjects", session, found, 2, count);
  call("C_FindObjectsFinal", session);
  return [0, 8].slice(0, Number(count.readBigUInt64LE())).map((at) => found.readBigUInt64LE(at));
}

const namesOf = ({ object, id }: ObjectReference) => [
  ...(object === undefined ? [] : [[attribute.label, Buffer.from(object)] as const]),
  ...(id === undefined ? [] : [[attribute.id, Buffer.from(id, "hex")] as const]),
];
const describeKey = ({ object, id }: ObjectReference) => [object, id && `id ${id}`].filter(Boolean).join(", ");

function findKey(call: Call, session: bigint, key: ObjectReference): bigint {
  const kind = [
    [attribute.class, ulong(classes.privateKey)],
    [attribute.keyType, ulong(edwards)],
  ] as const;
  const [handle, ...more] = findObjects(call, session, [...kind, ...namesOf(key)]);
  if (handle === undefined)
    throw new DeviceError("key", `the token has no ed25519 key that is called ${describeKey(key)}`);
  if (more.length > 0)
    throw new DeviceError("key", `the token has several keys that are called ${describeKey(key)}: add an id`);
  return handle;
}

/** Reads the public key, which has the same id as the private one, or the same label where keys have no ids. */
function publicKeyOf(call: Call, session: bigint, handle: bigint, key: ObjectReference): Uint8Array {
  const id = readAttribute(call, session, handle, attribute.id);
  const name = id.length > 0 ? [[attribute.id, id] as const] : namesOf(key);
  const [publicHandle] = findObjects(call, session, [[attribute.class, ulong(classes.publicKey)], ...name]);
  if (publicHandle === undefined)
    throw new DeviceError("key", `the token has no public key beside ${describeKey(key)}`);
  // Some devices return the 32 bytes alone, others in a DER string.
  return readAttribute(call, session, publicHandle, attribute.point).subarray(-32);
}

/** Reads an attribute's value of at most 256 bytes. */
function readAttribute(call: Call, session: bigint, handle: bigint, type: number): Buffer {
  const bytes = template([[type, Buffer.alloc(256)]]);
  call("C_GetAttributeValue", session, handle, bytes, 1);
  return bytes.subarray(24, 24 + Number(bytes.readBigUInt64LE(16)));
}
