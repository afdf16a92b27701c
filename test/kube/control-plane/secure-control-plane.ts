import type { Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { commandClient } from '../../../src/machines/layout/discovery.ts'
import { connect } from '../../../src/client/index.ts'
import { readRanges } from '../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { ApiServerConnectionConfig, KubeCredentials } from '../../../src/kube/client/access.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { startControlPlane } from '../../../src/kube/control-plane/control-plane.ts'
import { selectControllers } from '../../../src/kube/control-plane/controller-selection.ts'
import { ApiListener } from '../../../src/kube/control-plane/api-listener.ts'
import { realClock } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { startUnloaded } from '../../harness/api/api.ts'

/** A control plane of this process, with TLS and all controllers. */
export interface SecureControlPlane {
  readonly url: string
  readonly keysDir: string
  readonly authority: ApiCertificateAuthority
  readonly admin: KubeClient
  readonly access: (credentials: KubeCredentials) => ApiServerConnectionConfig
  readonly client: (credentials: KubeCredentials) => KubeClient
}

/** Starts a control plane on loopback, whose certificate also has `tlsSans`. */
export async function startSecure(
  t: Test,
  tlsSans: readonly string[],
  keysDir: string = temporaryDir(t),
): Promise<SecureControlPlane> {
  const { openStore } = await startUnloaded(t)
  const listener = await ApiListener.listen('https://127.0.0.1:0')
  const controlPlane = await startControlPlane(
    {
      listeners: [listener],
      keys: keysDir,
      tlsSans,
      main: connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openStore(true) }),
      components: { holder: 'a', controllers: selectControllers(['*']), runsScheduler: false },
      ranges: readRanges(),
    },
    { clock: realClock, log: SILENT_LOG },
  )
  t.teardown(async () => {
    listener.close()
    await controlPlane.close()
  })
  await controlPlane.ready
  const { url } = listener
  const authority = await ApiCertificateAuthority.open(keysDir)
  const access = (credentials: KubeCredentials): ApiServerConnectionConfig => {
    return { url, ca: authority.cert, credentials: { get: async () => credentials } }
  }
  const client = (credentials: KubeCredentials): KubeClient => commandClient(access(credentials))
  const admin = client(await authority.issue({ name: 'admin', groups: ['system:masters'] }))
  await admin.api.call('GET', '/api/v1/namespaces')
  return { url, keysDir, authority, admin, access, client }
}
