/** Wraps the functions of Node and of native modules whose calls are counted. Runs in a pod's process. */
import crypto from "node:crypto";
import fs from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";
import { DatabaseSync, StatementSync } from "node:sqlite";
import { promiseHooks } from "node:v8";
import type { Counter } from "./counters.ts";

export type Add = (counter: Counter, amount: number) => void;

// biome-ignore lint/suspicious/noExplicitAny: the wrapped functions have all kinds of signatures.
type Any = any;

/** Calls `after` whenever one of the methods has returned. Those that `owner` lacks are skipped. */
function observe(owner: Any, methods: readonly string[], after: (result: Any, first: Any, self: Any) => void): void {
  for (const method of methods) {
    const original = owner?.[method];
    if (typeof original !== "function") continue;
    owner[method] = function (this: unknown) {
      // biome-ignore lint/complexity/noArguments: an array of them would be counted as the program's heap.
      const parameters = arguments;
      const result = Reflect.apply(original, this, parameters);
      after(result, parameters[0], this);
      return result;
    };
    // `promisify` reads these.
    for (const symbol of Object.getOwnPropertySymbols(original)) owner[method][symbol] = original[symbol];
  }
}

/** The same for methods of at most four parameters, which are called so often that `arguments` would count as heap. */
function observeHot(owner: Any, methods: readonly string[], after: (result: Any, first: Any) => void): void {
  for (const method of methods) {
    const original = owner[method];
    owner[method] = function (this: unknown, first: unknown, second: unknown, third: unknown, fourth: unknown) {
      const result = original.call(this, first, second, third, fourth);
      after(result, first);
      return result;
    };
  }
}

/** Call it before the thread's program is loaded. */
export async function installHooks(add: Add): Promise<void> {
  countCopies(add);
  countHashes(add);
  countSignatures(add);
  countRows(add);
  await countDurableWrites(add);
  syncBuiltinESMExports();
  promiseHooks.onInit(() => add("promises", 1));
}

function countCopies(add: Add): void {
  const typedArray = Object.getPrototypeOf(Uint8Array.prototype);
  const isView = (source: unknown) => source instanceof ArrayBuffer || source instanceof SharedArrayBuffer;
  function copied({ byteLength }: { readonly byteLength: number }): void {
    add("copies", 1);
    add("copiedBytes", byteLength);
  }
  observeHot(Buffer, ["from", "concat", "copyBytesFrom"], (made, source) => isView(source) || copied(made));
  observeHot(typedArray, ["slice"], copied);
  observe(typedArray.constructor, ["from"], copied);
  observe(ArrayBuffer.prototype, ["slice"], copied);
  observe(TextEncoder.prototype, ["encode"], copied);
  globalThis.Uint8Array = new Proxy(Uint8Array, {
    construct(target, parameters, subclass) {
      const made = Reflect.construct(target, parameters, subclass === Uint8Array ? target : subclass);
      if (ArrayBuffer.isView(parameters[0])) copied(made);
      return made;
    },
  });
  // These fill a buffer that exists.
  observeHot(typedArray, ["set"], (_, source) => add("copiedBytes", source.byteLength ?? source.length));
  observeHot(Buffer.prototype, ["copy", "write"], (bytes) => add("copiedBytes", bytes));
  observe(TextEncoder.prototype, ["encodeInto"], ({ written }) => add("copiedBytes", written));
}

/** Calls `loaded` with the exports of each native module, before the program gets them. */
function onNativeModule(loaded: (exports: Any) => void): void {
  observe(process, ["dlopen"], (_, module) => loaded(module.exports));
}

function countHashes(add: Add): void {
  const countHash = () => add("hashes", 1);
  observeHot(crypto, ["hash"], countHash);
  for (const { prototype } of [crypto.Hash, crypto.Hmac]) observe(prototype, ["digest"], countHash);
  // hashtree hashes each 64 bytes of its input.
  onNativeModule((exports) => observe(exports, ["hash", "hashInto"], (_, input) => add("hashes", input.length / 64)));
  // Nothing refers to the classes of @noble/hashes inside a bundle, so its text gets the call.
  Object.assign(globalThis, { countHash });
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!url.endsWith(".mjs")) return loaded;
      return { ...loaded, source: String(loaded.source).replace(/\bdigestInto\(\w+\) ?\{/g, "$& countHash();") };
    },
  });
}

function countSignatures(add: Add): void {
  const signed = () => add("signatures", 1);
  const verified = () => add("verifications", 1);
  observe(crypto, ["sign"], signed);
  observe(crypto, ["verify"], verified);
  onNativeModule((blst) => {
    observe(blst.SecretKey?.prototype, ["sign"], signed);
    observe(blst, ["verify", "aggregateVerify", "fastAggregateVerify"], verified);
    observe(blst, ["verifyMultipleAggregateSignatures"], (_, sets) => add("verifications", sets.length));
  });
}

/** Counts rows that are read or changed, and each commit that changed some as a durable write. */
function countRows(add: Add): void {
  const { prepare } = DatabaseSync.prototype;
  const { get } = StatementSync.prototype;
  const databases = new WeakMap<StatementSync, DatabaseSync>();
  const changesBefore = new WeakMap<DatabaseSync, number>();
  function countCommit(database: DatabaseSync): void {
    if (database.isTransaction) return;
    const { total } = Reflect.apply(get, prepare.call(database, "SELECT total_changes() AS total"), []);
    const changed = total - (changesBefore.get(database) ?? 0);
    changesBefore.set(database, total);
    add("rows", changed);
    add("durableWrites", Math.sign(changed));
  }
  observe(DatabaseSync.prototype, ["prepare"], (statement, _, database) => databases.set(statement, database));
  observe(DatabaseSync.prototype, ["exec"], (_, __, database) => countCommit(database));
  observe(StatementSync.prototype, ["all"], (rows) => add("rows", rows.length));
  observe(StatementSync.prototype, ["get"], (row) => add("rows", row ? 1 : 0));
  observe(StatementSync.prototype, ["iterate"], (rows) =>
    observe(rows, ["next"], ({ done }) => add("rows", done ? 0 : 1)),
  );
  observe(StatementSync.prototype, ["all", "get", "run"], (_, __, statement) => countCommit(databases.get(statement)!));
}

async function countDurableWrites(add: Add): Promise<void> {
  const synced = () => add("durableWrites", 1);
  const flagsFile = Buffer.alloc(64);
  /** Asks the kernel, which knows however the file was opened. */
  function syncsItself(descriptor: number): boolean {
    const info = fs.openSync(`/proc/self/fdinfo/${descriptor}`, "r");
    const text = flagsFile.toString("latin1", 0, fs.readSync(info, flagsFile));
    fs.closeSync(info);
    return (Number.parseInt(text.slice(text.indexOf("flags:") + 6), 8) & fs.constants.O_DSYNC) !== 0;
  }
  const written = (descriptor: number) => syncsItself(descriptor) && synced();
  observe(fs, ["fsync", "fsyncSync", "fdatasync", "fdatasyncSync"], synced);
  observe(fs, ["write", "writeSync", "writev", "writevSync"], (_, descriptor) => written(descriptor));
  await using file = await fs.promises.open(import.meta.filename);
  const handle = Object.getPrototypeOf(file);
  observe(handle, ["sync", "datasync"], synced);
  observe(handle, ["write", "writev"], (_, __, { fd }) => fd < 0 || written(fd));
}
