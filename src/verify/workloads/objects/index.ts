/**
 * The workload on the Kubernetes object storage, for real and simulated members.
 *
 * It has its own entry point because it loads the API server's code, which takes half a second.
 */
export { ObjectStorageWorkload } from './object-storage-workload.ts'
