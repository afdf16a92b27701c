// How the console writes a Kubernetes object without undoing another client's change. The page does
// so for one object and the server for many, so this folder uses neither Node nor the DOM.
export * from './object-write.ts'
export * from './overwritten-fields.ts'
export * from './warnings.ts'
