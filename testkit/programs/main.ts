/** `node testkit/programs/main.ts [NAME…]`: installs the named programs and prints their paths, or prints the table. */
import { install, type ProgramName, programs } from "./programs.ts";
import { InstallError } from "./source.ts";

const isProgram = (name: string): name is ProgramName => Object.hasOwn(programs, name);

const names = process.argv.slice(2);
if (!names.every(isProgram)) {
  const unknown = names.filter((name) => !isProgram(name));
  console.error(`There is no ${unknown.join(", ")}. There are ${Object.keys(programs).join(", ")}.`);
  process.exit(2);
}
if (names.length === 0)
  for (const [name, { source, origin }] of Object.entries(programs))
    console.log(name.padEnd(25), source.registry.padEnd(14), source.version.padEnd(21), origin);
try {
  for (const name of names) console.log(install(name));
} catch (error) {
  if (!(error instanceof InstallError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
