/**
 * `node --import` this file: it replaces the signatures of a process by models, and the pure sha256 by Node's own.
 * It also shortens the eras of the history.
 */
import { registerHooks } from "node:module";

const model = new URL("model.ts", import.meta.url).href;
const sha2 = new URL("sha2.ts", import.meta.url).href;
const ed25519 = new URL("../../../lib/keys/ed25519.ts", import.meta.url).href;
const ed25519Model = new URL("ed25519.ts", import.meta.url).href;
const eras = new URL("../../../protocol/ledger/proofs/era-length.ts", import.meta.url).href;
const shortEras = new URL("../short-eras.ts", import.meta.url).href;

registerHooks({
  resolve(specifier, context, next) {
    if (specifier === "@chainsafe/blst") return { url: model, shortCircuit: true };
    // Packages that import it need more than sha256.
    const isOwn = !context.parentURL?.includes("/node_modules/");
    if (specifier === "@noble/hashes/sha2.js" && isOwn) return { url: sha2, shortCircuit: true };
    const found = next(specifier, context);
    if (found.url === eras) return { ...found, url: shortEras };
    return found.url === ed25519 ? { ...found, url: ed25519Model } : found;
  },
});
