// What the console's page and its server say to each other. Both import this folder, so it uses
// neither Node nor the DOM.
//
// The page keeps a session token, and sends it with each request. It is no cookie, because a
// browser sends cookies to every port of a host, and pods publish ports on the same host.
export * from './action-calls.ts'
export * from './calls.ts'
export * from './frames.ts'
export * from './insight-calls.ts'
export * from './key-past-calls.ts'
export * from './load-calls.ts'
export * from './local-calls.ts'
export * from './secret-keys.ts'
export * from './session.ts'
export * from './store-calls.ts'
