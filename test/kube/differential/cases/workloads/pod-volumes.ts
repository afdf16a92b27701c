import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from './templates.ts'

const { create } = stepsFor(POD)
const MOUNT = { name: 'v', mountPath: '/v' }
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const mounted = (source: Edits, mounts: readonly Edits[] = [MOUNT]) =>
  create({ 'spec.volumes': [{ name: 'v', ...source }], 'spec.containers.0.volumeMounts': mounts })
const token = (fields: Edits) => ({ projected: { sources: [{ serviceAccountToken: fields }] } })
const certificate = (fields: Edits) => {
  const podCertificate = { signerName: 'a.io/b', keyType: 'ED25519', keyPath: 'key', ...fields }
  return { projected: { sources: [{ podCertificate }] } }
}
const file = (path: string) => ({ name: 'a', items: [{ key: 'k', path }] })

export const suite: Suite = {
  cases: {
    ...each(mounted, {
      'no source': {},
      certificate: certificate({}),
      'certificate without a file': certificate({ keyPath: undefined }),
      'certificate in the file of its key': certificate({ certificateChainPath: 'key' }),
      'certificate with invalid fields': certificate({
        keyType: 'RSA1024',
        keyPath: '../a',
        maxExpirationSeconds: 60,
      }),
      'certificate that lasts too long': certificate({
        signerName: 'kubernetes.io/a',
        maxExpirationSeconds: 86_401,
      }),
      'two sources': { emptyDir: {}, configMap: { name: 'a' } },
      'invalid name': { name: 'my.volume' },
      'directory in memory': { emptyDir: { medium: 'Memory', sizeLimit: '0.5Gi' } },
      'directory of negative size': { emptyDir: { sizeLimit: '-1' } },
      'host path': { hostPath: { path: '/var/log' } },
      'host path that steps back': { hostPath: { path: '/var/../etc' } },
      'host path of an unknown type': { hostPath: { path: '/a', type: 'Folder' } },
      ConfigMap: { configMap: file('conf/a') },
      'ConfigMap without a name': { configMap: {} },
      'ConfigMap at an absolute path': { configMap: file('/a') },
      'Secret with a mode': { secret: { secretName: 'a', defaultMode: 0o400 } },
      'Secret with a decimal mode': { secret: { secretName: 'a', defaultMode: 644 } },
      'Secret by the wrong field': { secret: { name: 'a' } },
      claim: { persistentVolumeClaim: { claimName: 'a' } },
      'claim without a name': { persistentVolumeClaim: {} },
      'ephemeral claim': { ephemeral: { volumeClaimTemplate: { spec: CLAIM } } },
      'ephemeral claim without a template': { ephemeral: {} },
      labels: {
        downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] },
      },
      token: token({ path: 'token', audience: 'vault' }),
      'token for a minute': token({ path: 'token', expirationSeconds: 60 }),
      'token without a path': token({}),
      'projections to one path': {
        projected: { sources: [{ secret: file('a') }, { configMap: file('a') }] },
      },
      'projection of two sources': {
        projected: { sources: [{ secret: { name: 'a' }, configMap: { name: 'a' } }] },
      },
      NFS: { nfs: { server: 'nfs.example.com', path: '/export' } },
      'NFS with a relative path': { nfs: { server: 'nfs.example.com', path: 'export' } },
      CSI: { csi: { driver: 'secrets.example.com', volumeAttributes: { a: 'b' } } },
      'CSI without a driver': { csi: {} },
      'git repository': { gitRepo: { repository: 'https://example.com/a.git' } },
    }),
    ...each((mounts: Edits[]) => mounted({ emptyDir: {} }, mounts), {
      'mount of a missing volume': [{ ...MOUNT, name: 'w' }],
      'mount without a path': [{ name: 'v' }],
      'two mounts at one path': [MOUNT, MOUNT],
      'mount of a sub-path': [{ ...MOUNT, subPath: 'a/b', readOnly: true }],
      'mount of an absolute sub-path': [{ ...MOUNT, subPath: '/a' }],
      'mount with both kinds of sub-path': [{ ...MOUNT, subPath: 'a', subPathExpr: '$(A)' }],
      'mount that propagates both ways': [{ ...MOUNT, mountPropagation: 'Bidirectional' }],
      'writable mount that is recursively read-only': [{ ...MOUNT, recursiveReadOnly: 'Enabled' }],
    }),
    'two volumes of one name': create({ 'spec.volumes': [{ name: 'v' }, { name: 'v' }] }),
    'device that is no claim': create({
      'spec.volumes': [{ name: 'v' }],
      'spec.containers.0.volumeDevices': [{ name: 'v', devicePath: '/dev/v' }],
    }),
  },
  known: {
    'Kubernetes 1.37 does not also check the format of an empty driver name.': [
      'CSI without a driver',
    ],
  },
}
