/** The Kubernetes version that the API server and the node agent report. */
export const KUBERNETES_VERSION = 'v1.37.2+keelson'
