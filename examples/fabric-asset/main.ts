/** Serves the example as chaincode. It is deployed like the swarm's own (docs/integration/fabric.md). */

import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import shim, { type ChaincodeInterface, type ChaincodeServerOpts } from "fabric-shim";
import { invoke } from "./contract.ts";

const { id, listen, tls, swarm } = parseArgs({
  options: {
    id: { type: "string" },
    listen: { type: "string", default: "127.0.0.1:9999" },
    tls: { type: "string" },
    swarm: { type: "string", default: "validator-swarm" },
  },
}).values;
if (!id || !tls) {
  console.error("usage: main.ts --id PACKAGE_ID --tls FOLDER [--listen HOST:PORT] [--swarm CHAINCODE]");
  process.exit(2);
}

const chaincode: ChaincodeInterface = {
  Init: async () => shim.success(),
  Invoke: (stub) =>
    invoke(stub, swarm).then(
      (asset) => shim.success(Buffer.from(JSON.stringify(asset))),
      (error: Error) => shim.error(error.message),
    ),
};
const pem = (name: string) => readFileSync(`${tls}/${name}`);
const tlsProps = { key: pem("tls.key"), cert: pem("tls.crt"), clientCACerts: pem("ca.crt") };
await shim.Shim.server(chaincode, { ccid: id, address: listen, tlsProps } as ChaincodeServerOpts).start();
console.log(`started on ${listen}`);
