/** Where RapiDoc's script is. A bundle replaces this module by the relative path of its copy (`tools/image/bundle.ts`). */
export default import.meta.resolve("rapidoc");
