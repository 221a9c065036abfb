/**
 * Loads the parts of `@kubernetes/client-node` that we use, when a program first needs them.
 *
 * Those parts import the library's generated client for every Kubernetes API, and the HTTP stack below it. We call
 * neither, and loading them would add about a second to each command. So both are replaced by empty modules: here for
 * a checkout, and by `withoutGeneratedClients` for the bundles. `KubeConfig.makeApiClient` therefore does not work.
 */
import { registerHooks } from "node:module";

/** By specifier. If a new version of the library imports another name, it fails to load. */
const emptyModules = new Map([
  ["./gen/index.js", "export let AppsV1Api, CoreV1Api, createConfiguration, ServerConfiguration;"],
  ["undici", "export let Agent, ProxyAgent;"],
]);

/** Returns the source that stands in for an import, or undefined to leave it alone. `importer` is a path or a URL. */
export const replacementOf = (specifier: string, importer = ""): string | undefined =>
  /@kubernetes[\\/]client-node[\\/]/.test(importer) ? emptyModules.get(specifier) : undefined;

/** `importModule` imports a file of the library's `dist/`, because its index would load everything. */
export async function loadFromLibrary<Module>(importModule: () => Promise<Module>): Promise<Module> {
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      const source = replacementOf(specifier, context.parentURL);
      if (source === undefined) return next(specifier, context);
      return { url: `data:text/javascript,${source}`, shortCircuit: true };
    },
  });
  try {
    return await importModule();
  } finally {
    hooks.deregister();
  }
}
