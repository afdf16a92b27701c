/**
 * console/server: serves the console's page, and makes its calls as the signed-in user.
 *
 * - http/: the checks of each request, and the page's files.
 * - session/: signing in, and the rights that each way of signing in gives.
 * - kube/: the proxy of the Kubernetes API, its streams and terminals.
 * - store/: the calls to the store.
 * - actions/: runs the actions that take more than one write, apart from any page.
 *
 * A session acts only with its own credentials. No link, token or password reaches a log.
 */
export { CallError, type ConsoleCallHandlers } from './call.ts'
export { ConsoleServer } from './console-server.ts'
export type { ConsoleOptions, ConsoleUpCallHandlers, ConsoleStoreTarget } from './options.ts'
