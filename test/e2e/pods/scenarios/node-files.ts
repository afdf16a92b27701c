import {
  PersistentVolume,
  PersistentVolumeClaim,
  Secret,
} from '../../../../src/kube/api/generated/core.ts'
import { AS_ROOT, IDLE, shell, type PodScenario } from '../pod-box.ts'

/** The spec of a pod that sees its node's files as log shippers and backup agents do. */
function inspector(nodeName: string | undefined) {
  const paths = { log: '/var/log', pods: '/var/lib/kubelet/pods' }
  const volumeMounts = Object.entries(paths).map(([name, mountPath]) => {
    return { name, mountPath, mountPropagation: 'HostToContainer' } as const
  })
  const volumes = Object.entries(paths).map(([name, path]) => ({ name, hostPath: { path } }))
  return { ...AS_ROOT, nodeName, volumes, containers: [shell(IDLE, { volumeMounts })] }
}

export const NODE_FILES: readonly PodScenario[] = [
  {
    title: "a container's log has a symlink in /var/log/containers, which is deleted with the log",
    async run(box) {
      const nodeName = box.nodes[0]?.name
      await box.start('shipper', inspector(nodeName))
      await box.start('talker', { nodeName, containers: [shell(`echo hello; ${IDLE}`)] })
      const id = box.statusOf('talker')?.containerID?.replace('containerd://', '')
      const link = `/var/log/containers/talker_${box.namespace}_main-${id}.log`
      await box.prints(
        'the link leads to the log',
        'shipper',
        `cat ${link}`,
        /^\S+ stdout F hello$/,
      )
      await box.prints(
        'by its whole path',
        'shipper',
        `readlink ${link}`,
        /^\/var\/log\/pods\/\S+\/main\/0.log$/,
      )
      await box.request('DELETE', 'pods/talker')
      await box.prints('it goes', 'shipper', `test -L ${link} || echo gone`, 'gone')
    },
  },
  {
    title: "each volume is at pods/UID/volumes/PLUGIN/NAME, with the kubelet's owner and mode",
    async run(box, t) {
      const { name: nodeName = '' } = box.nodes[0] ?? {}
      await box.start('backup', inspector(nodeName))
      await box.sh('backup', 'mkdir -m 750 /var/log/disk; echo local >/var/log/disk/file')
      const claim = { accessModes: ['ReadWriteOnce'], storageClassName: 'by-hand' } as const
      const capacity = { storage: '1Mi' }
      const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] } as const
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } }
      const spec = { ...claim, capacity, local: { path: '/var/log/disk' }, nodeAffinity }
      await box.create(PersistentVolume, { metadata: { name: 'disk' }, spec })
      await box.create(PersistentVolumeClaim, {
        metadata: { name: 'claim' },
        spec: { ...claim, resources: { requests: capacity } },
      })
      await box.create(Secret, { metadata: { name: 'key' }, stringData: { file: 'secret' } })
      const items = [{ path: 'file', fieldRef: { fieldPath: 'metadata.name' } }]
      const volumes = [
        { name: 'claimed', persistentVolumeClaim: { claimName: 'claim' } },
        { name: 'config', configMap: { name: 'kube-root-ca.crt' } },
        { name: 'down', downwardAPI: { items } },
        { name: 'key', secret: { secretName: 'key' } },
        { name: 'mixed', projected: { sources: [{ downwardAPI: { items } }] } },
        { name: 'scratch', emptyDir: {} },
      ]
      const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }))
      const { metadata } = await box.start('app', {
        volumes,
        automountServiceAccountToken: false,
        containers: [shell(IDLE, { volumeMounts })],
      })
      await box.sh('app', 'echo written >/scratch/file')
      const dir = `/var/lib/kubelet/pods/${metadata.uid}`
      const listing = `for d in */*/; do echo $d $(stat -c '%u:%g' $d) $(cat $d/file 2>/dev/null); done`
      t.strictSame((await box.sh('backup', `cd ${dir}/volumes; ${listing}`)).split('\n'), [
        'kubernetes.io~configmap/config/ 0:0',
        'kubernetes.io~downward-api/down/ 0:0 app',
        'kubernetes.io~empty-dir/scratch/ 0:0 written',
        'kubernetes.io~local-volume/disk/ 0:0 local',
        'kubernetes.io~projected/mixed/ 0:0 app',
        'kubernetes.io~secret/key/ 0:0 secret',
      ])
      const modes = `cd ${dir}; stat -c %a . volumes volumes/*/scratch volumes/*/config volumes/*/disk`
      t.equal(await box.sh('backup', `${modes} | xargs`), '750 750 777 777 750')
      await box.request('DELETE', 'pods/app')
      await box.prints('they go', 'backup', `ls ${dir}/volumes/*/* 2>/dev/null | wc -l`, '0')
      t.equal(await box.sh('backup', 'cat /var/log/disk/file'), 'local')
    },
  },
]
