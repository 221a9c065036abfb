/** A fault for the gate to find. Loaded into a gateway, it copies each gRPC document once more after a SIGWINCH. */
import { Readable } from "node:stream";

const oncePerDocument = Buffer.from("NbOfTxs>1");
const documentBytes = 1_800;

process.once("SIGWINCH", () => {
  const { push } = Readable.prototype;
  Readable.prototype.push = function (chunk, encoding) {
    if (this.constructor.name === "ServerHttp2Stream" && Buffer.isBuffer(chunk))
      for (let at = chunk.indexOf(oncePerDocument); at >= 0; at = chunk.indexOf(oncePerDocument, at + 1))
        Buffer.from(chunk.subarray(at, at + documentBytes));
    return push.call(this, chunk, encoding);
  };
});
