/**
 * console: the web console. Each folder imports only from those before it in this list, which
 * `test/tidy` reads.
 *
 * - protocol/: the calls between the page and its server.
 * - writes/: the changes that both of them make to objects.
 * - page/: what runs in the browser.
 * - server/: serves the page, and makes its calls as the signed-in user.
 * - process/: runs that server for a member, for `keelson up`, or alone.
 *
 * A session acts only with its own credentials.
 */
export type { ConsoleOptions } from './server/index.ts'
