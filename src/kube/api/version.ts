import { RELEASE } from './generated/release.ts'

/** The Kubernetes version that the API server and the node agent report. */
export const KUBERNETES_VERSION = `${RELEASE}+keelson`

/** What a node reports as its kubelet's version. As with k3s, it ends with the product's own. */
export function kubeletVersion(keelsonVersion = ''): string {
  return KUBERNETES_VERSION + keelsonVersion
}

/** The two parts of {@link kubeletVersion}. Keelson's is empty before 0.4.0. */
export function splitKubeletVersion(
  text: string,
): Readonly<Record<'kubernetes' | 'keelson', string>> {
  const [, kubernetes = text, keelson = ''] = /^(.*\+keelson)(.*)$/.exec(text) ?? []
  return { kubernetes, keelson }
}
