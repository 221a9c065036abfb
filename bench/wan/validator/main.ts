/** The shipped validator with one misbehaving seat. The benchmark bundles it with `BENCH_FAULT` as `<seat>=<fault>`. */
import { main } from "../../../validator/main.ts";
import { type Fault, faults, withFault } from "../faulty-validator-networking.ts";

const [faulty = "", fault = ""] = (process.env["BENCH_FAULT"] ?? "").split("=");
const isFault = (text: string): text is Fault => faults.some((known) => known === text);

main({
  network: (network, { seat }) => (seat === faulty && isFault(fault) ? withFault(network, fault) : network),
});
