/**
 * local: clusters on the user's own computer.
 *
 * - up/: `keelson up`, with its nodes in namespaces.
 * - testing/: clusters for users' tests: `keelson/testing`.
 * - envtest/: stand-ins for the programs of controller-runtime's tests.
 *
 * It changes no setting of the host, and leaves nothing behind but its data directory.
 */
export type { UpSettings } from './up/settings.ts'
