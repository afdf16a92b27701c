/**
 * like-k3s: `--like k3s`, with which a cluster has what k3s ships.
 *
 * `likeness.ts` is the one record of what differs, and `addons.ts` carries out its part in the API.
 */
export { hardThresholdsOf, K3S, likenessOf, type DistributionProfile } from './likeness.ts'
