/**
 * The shipped validator with benchmark instrumentation. With `PROFILE_DIRECTORY` it runs under the profiler and writes
 * a CPU profile there on exit. The seats in `SEATS_WITHOUT_TRAIL` keep no audit trail.
 */
import { writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { join } from "node:path";
import { main } from "../validator/main.ts";

function profileInto(directory: string): void {
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.start");
  process.once("exit", () =>
    session.post("Profiler.stop", (_, { profile }) => {
      const name = `validator-${process.pid}-${Date.now()}.cpuprofile`;
      writeFileSync(join(directory, name), JSON.stringify(profile));
    }),
  );
}

const { PROFILE_DIRECTORY: directory, SEATS_WITHOUT_TRAIL: untrailed = "" } = process.env;
if (directory !== undefined) profileInto(directory);
main({
  config: (config) =>
    untrailed.split(",").includes(config.seat) ? { ...config, audit: { ...config.audit, bytes: 0 } } : config,
});
