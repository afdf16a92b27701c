const KUBECTL_FLAGS = ['kubeconfig', 'context', 'namespace', 'n', 'all-namespaces', 'A']

const FOR_DATA_DIR = `
This command selects a store with --endpoints HOST:PORT.
For a cluster of keelson up, keelson cluster status --data-dir DIR lists the endpoints.`

const FOR_KUBECTL = `
This command talks to the store, and not to the Kubernetes API.
Use keelson kubectl for Kubernetes objects, or keelson why -A to check any Kubernetes cluster.`

/** The lines that follow etcdctl's error if the unknown flag belongs to other commands. */
export function flagHint(name: string): string {
  if (name === 'data-dir') return FOR_DATA_DIR
  return KUBECTL_FLAGS.includes(name) ? FOR_KUBECTL : ''
}
