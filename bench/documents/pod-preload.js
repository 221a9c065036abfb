// Loaded into every pod's process. It is JavaScript because loading Node's type stripper would cost each one memory.
import dns from "node:dns";
import { renameSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { Server } from "node:net";

// Certificates are issued for a cluster's host names.
const { lookup } = dns;
dns.lookup = (host, ...rest) => lookup(host.endsWith(".svc") ? "127.0.0.1" : host, ...rest);

// Gateway replicas of early builds all take the ports of their shared configuration file.
const ports = process.env.LISTEN_PORTS?.split(",").map(Number) ?? [];
const { listen } = Server.prototype;
Server.prototype.listen = function (port, ...rest) {
  return listen.call(this, typeof port === "number" ? (ports.shift() ?? port) : port, ...rest);
};

// The first signal starts the profiler, and the second writes its profile to the working directory.
let session;
process.on("SIGUSR2", () => {
  if (session === undefined) {
    session = new Session();
    session.connect();
    session.post("Profiler.enable");
    session.post("Profiler.start");
    return;
  }
  session.post("Profiler.stop", (_, { profile }) => {
    writeFileSync("profile.partial", JSON.stringify(profile));
    renameSync("profile.partial", "profile");
  });
  session.disconnect();
  session = undefined;
});
