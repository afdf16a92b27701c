/** What is done in another way than in etcd, by what it is about. */
interface Differences {
  readonly methods: Readonly<Record<string, string>>
  readonly paths: Readonly<Record<string, string>>
  readonly commands: Readonly<Record<string, string>>
}

/** A sentence each; flags and feature gates have theirs in their own tables. */
export const DIFFERENCES: Differences = {
  methods: {
    '/etcdserverpb.Cluster/MemberAdd': 'a voter gets its vote once it has caught up',
    '/etcdserverpb.Maintenance/Defragment': 'does not block clients',
    '/etcdserverpb.Maintenance/Downgrade':
      'the cluster version is lowered; members keep all features',
    '/etcdserverpb.Maintenance/Hash':
      "covers Keelson's own storage, so it differs from etcd's; compare `HashKV` instead",
    '/etcdserverpb.Maintenance/HashKV': "etcd's number",
    '/etcdserverpb.Maintenance/Snapshot': "etcd's file format, made while writes go on",
  },
  paths: {
    '/debug/events': 'left out: connection events are in the debug log',
    '/debug/pprof/': "V8's profiles, for Chrome's tools; `go tool pprof` does not read them",
    '/debug/vars': "memory statistics are V8's",
  },
  commands: {
    'etcd grpc-proxy start': "left out: etcd's proxy can run in front of Keelson",
    'etcdctl every command': 'a flag overrides its variable, where etcdctl exits',
    'etcdutl every command': 'without `--timeout`: no lock is waited for',
    'etcdutl migrate':
      'left out: data is upgraded at start. `keelson migrate` copies a running etcd instead',
    'etcdutl snapshot restore':
      'as etcd with `--bump-revision 0`; by default the revision jumps by a billion',
    'etcdutl snapshot status':
      'as etcd 3.7: total keys counts live keys, where 3.4 counts all records',
  },
}
