/**
 * `node --import` this file: it replaces the signatures of a process by models, and the pure sha256 by Node's own.
 * It also shortens the eras of the history.
 */
import { registerHooks } from "node:module";

const model = new URL("model.ts", import.meta.url).href;
const sha2 = new URL("sha2.ts", import.meta.url).href;
const urlOf = (path: string) => new URL(path, import.meta.url).href;
const replacements = new Map([
  [urlOf("../../../lib/keys/ed25519.ts"), urlOf("ed25519.ts")],
  [urlOf("../../../lib/keys/ml-dsa.ts"), urlOf("ml-dsa.ts")],
  [urlOf("../../../protocol/ledger/state/era-length.ts"), urlOf("../short-eras.ts")],
]);

registerHooks({
  resolve(specifier, context, next) {
    if (specifier === "@chainsafe/blst") return { url: model, shortCircuit: true };
    // Packages that import it need more than sha256.
    const isOwn = !context.parentURL?.includes("/node_modules/");
    if (specifier === "@noble/hashes/sha2.js" && isOwn) return { url: sha2, shortCircuit: true };
    const found = next(specifier, context);
    return { ...found, url: replacements.get(found.url) ?? found.url };
  },
});
