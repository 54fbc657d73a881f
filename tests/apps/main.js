// Calls a function that a module of this folder exports, and exits when it has finished.
//
// usage: node main.js MODULE FUNCTION ARGUMENT...
const [module, name, ...rest] = process.argv.slice(2);
await (await import(`./${module}`))[name](...rest);
process.exit(0);
