/** Another team's chaincode: `Note ACCOUNT` stores that account's balance, so its transaction depends on what it read. */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import shim, { type ChaincodeInterface, type ChaincodeServerOpts } from "fabric-shim";

const option = { type: "string", default: "" } as const;
const { id, listen, tls } = parseArgs({ options: { id: option, listen: option, tls: option } }).values;

const chaincode: ChaincodeInterface = {
  Init: async () => shim.success(),
  async Invoke(stub) {
    const [account = ""] = stub.getFunctionAndParameters().params;
    const answer = await stub.invokeChaincode("validator-swarm", ["Balance", account], "");
    if (answer.status !== 200) return shim.error(answer.message!);
    await stub.putState(stub.getTxID(), answer.payload!);
    return shim.success(answer.payload);
  },
};

const pem = (name: string) => readFileSync(`${tls}/${name}`);
const tlsProps = { key: pem("tls.key"), cert: pem("tls.crt"), clientCACerts: pem("ca.crt") };
await shim.Shim.server(chaincode, { ccid: id, address: listen, tlsProps } as ChaincodeServerOpts).start();
console.log("started");
