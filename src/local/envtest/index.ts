/**
 * envtest: stands in for the programs that controller-runtime's envtest starts.
 *
 * `assets.ts` writes the folder for `KUBEBUILDER_ASSETS`, and `kube-apiserver.ts` serves the API
 * under kube-apiserver's flags. Neither ever replaces a file that Keelson did not write.
 */

/** The internal `keelson` command that the folder's `kube-apiserver` runs. */
export const KUBE_APISERVER_COMMAND = '__kube-apiserver'
