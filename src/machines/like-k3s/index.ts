/**
 * like-k3s: what `--like k3s` means for a machine.
 *
 * The files `k3s-*.ts` turn k3s's settings into Keelson's flags. They name each key that has no
 * effect, never write one of k3s's files, and never quote a token or a password.
 */
export type * from './translation.ts'
