// cgroup v2 without systemd, where the agent makes the pods' cgroups itself.
import { problemsOf } from './doctor.ts'
import { ADDRESSES } from './machines.ts'
import { apply, guaranteed, podOf } from './objects.ts'
import type { PairStep } from './step.ts'

/** The least that an init system does. bash reaps orphans while it waits. */
const INIT = `#!/bin/bash
export PATH=/usr/sbin:/usr/bin
mount --make-rshared /
mount -t cgroup2 none /sys/fs/cgroup
mount /mnt
hostname m2
modprobe -a virtio_console virtio_net br_netfilter
ip link set lo up
ip link set eth0 up
ip address add ${ADDRESSES.m2}/24 dev eth0
ip route add default via 192.168.50.1
qemu-ga --path /dev/vport*p1 &
wait`

export const OTHER_INIT: PairStep = {
  name: 'no-systemd',
  title: 'a machine without systemd passes the self-test, and enforces limits',
  async run(t, { m2 }) {
    await m2.run(`rm /usr/sbin/init /etc/resolv.conf; echo nameserver 192.168.50.1 >/etc/resolv.conf
      install /dev/stdin /usr/sbin/init <<'END'\n${INIT}\nEND`)
    await m2.reboot()
    t.equal(await m2.run('cat /proc/1/comm; pgrep -c systemd || true'), 'init\n0')
    const glutton = podOf('glutton', 'm2', 'exec tail /dev/zero', {
      container: { resources: guaranteed('200m', '32Mi') },
      spec: { restartPolicy: 'Never' },
    })
    await m2.run(`setsid keelson init </dev/null >/root/keelson.log 2>&1 &
      retry test -e $KUBECONFIG; retry kubectl wait --for=condition=Ready node/m2 --timeout=100s
      keelson image load /mnt/image.tar
      ${apply(glutton)} kubectl wait --for=jsonpath={.status.phase}=Failed --timeout=150s pod/glutton`)
    t.equal(await m2.run('kubectl get pod glutton -o jsonpath={..terminated.reason}'), 'OOMKilled')
    t.match(await m2.run('dmesg'), /CONSTRAINT_MEMCG.*oom_memcg=\/kubepods\/pod/, 'at its limit')
    t.strictSame(await problemsOf(m2, '--try'), [])
  },
}
