/**
 * run/like: `--like k3s`, with which a cluster has what k3s ships, and reads k3s's settings.
 *
 * `likeness.ts` is the one record of what differs, and `addons.ts` and `host-links.ts` carry it
 * out. The files `k3s-*.ts` turn k3s's settings into Keelson's flags. They name each key that has
 * no effect, never write one of k3s's files, and never quote a token or a password.
 */
export { hardThresholdsOf, K3S, likenessOf, type DistributionProfile } from './likeness.ts'
