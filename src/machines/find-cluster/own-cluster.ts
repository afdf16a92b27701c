/** A cluster of `keelson up`, or a machine of `init` or `join`. All paths are absolute. */
export interface LocalKeelsonInstallation {
  /** A `node` is a machine without a member. It has neither of the two files. */
  readonly kind: 'up' | 'member' | 'node'
  readonly dir: string
  /** The administrator's. */
  readonly kubeconfig: string
  /** The keys of the Kubernetes API. */
  readonly keysDir: string
}
