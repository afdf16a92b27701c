// All that `why` knows about what programs log. The table is frozen: it gets no row for a miss.

/** One way in which programs word a symptom. */
export interface LogSymptomPattern {
  /** The checks ask for symptoms, and compare them with the objects. */
  readonly symptom: string
  readonly pattern: RegExp
  /** A line that a real program prints. A test runs it through `why`. */
  readonly sample: string
  /** The program that was run to get the sample, or the public page that has it. */
  readonly origin: string
}

export const LOG_RULES = [
  // A name does not resolve. `host` is that name.
  {
    symptom: 'lookupFailed',
    pattern: /lookup (?<host>[a-z][-\w.]*\w)(?::| on )/,
    sample: `Error: Kubernetes cluster unreachable: Get "http://db:8080/version": dial tcp: lookup db on 127.0.0.1:53: read udp 127.0.0.1:56560->127.0.0.1:53: read: connection refused`,
    origin: 'Helm 3.19',
  },
  {
    symptom: 'lookupFailed',
    pattern: /getaddrinfo E[A-Z_]+ (?<host>[a-z][-\w.]*\w)/,
    sample: 'Error: getaddrinfo EAI_AGAIN db',
    origin: 'Node.js 24',
  },
  {
    symptom: 'lookupFailed',
    pattern: /UnknownHostException: (?<host>[a-z][-\w.]*\w)/,
    sample: 'Caused by: java.net.UnknownHostException: mysql: Name or service not known',
    origin: 'https://github.com/codecentric/helm-charts/issues/49',
  },
  {
    symptom: 'lookupFailed',
    pattern: /bad address '(?<host>[a-z][-\w.]*\w)(?::(?<port>\d+))?/,
    sample: "nc: bad address 'db'",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'lookupFailed',
    pattern: /translate host name "(?<host>[a-z][-\w.]*\w)/,
    sample: `psql: error: could not translate host name "db" to address: Temporary failure in name resolution`,
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'lookupFailed',
    pattern: /resolve host: (?<host>[a-z][-\w.]*\w)/,
    sample: 'curl: (6) Could not resolve host: db',
    origin: 'curl 7.88',
  },
  {
    symptom: 'lookupFailed',
    pattern: /not found in upstream "(?<host>[a-z][-\w.]*\w)(?::(?<port>\d+))?/,
    sample:
      '2027/01/05 03:33:04 [emerg] 32373#32373: host not found in upstream "db" in /srv/m.conf:1',
    origin: 'nginx 1.22',
  },
  {
    symptom: 'lookupFailed',
    pattern: /server host '(?<host>[a-z][-\w.]*\w)/,
    sample: "ERROR 2005 (HY000): Unknown MySQL server host 'mysql' (111)",
    origin: 'https://github.com/kubernetes/website/issues/26819',
  },
  {
    symptom: 'lookupFailed',
    pattern: /failure in name resolution/,
    sample: 'socket.gaierror: [Errno -3] Temporary failure in name resolution',
    origin: 'Python 3.11',
  },
  {
    symptom: 'lookupFailed',
    pattern: /Name or service not known/,
    sample: 'Caused by: java.net.UnknownHostException: mysql: Name or service not known',
    origin: 'https://github.com/codecentric/helm-charts/issues/49',
  },
  {
    symptom: 'lookupFailed',
    pattern: /Failed to resolve '(?<host>[a-z][-\w.]*\w)/,
    sample: `urllib3.exceptions.NameResolutionError: <urllib3.connection.HTTPConnection object at 0x799ab4625550>: Failed to resolve 'backupproxy' ([Errno -2] Name does not resolve)`,
    origin: 'https://github.com/lawndoc/stack-back/issues/76',
  },
  {
    symptom: 'lookupFailed',
    pattern: /getaddrinfo for (?<host>[a-z][-\w.]*\w)/,
    sample: `mysqli::real_connect(): php_network_getaddresses: getaddrinfo for mysql failed: Temporary failure in name resolution`,
    origin: 'https://github.com/alextselegidis/easyappointments/issues/1661',
  },
  {
    symptom: 'lookupFailed',
    pattern: /can't resolve '(?<host>[a-z][-\w.]*\w)/,
    sample: "nslookup: can't resolve 'nginx'",
    origin: 'https://github.com/docker-library/busybox/issues/27',
  },
  {
    symptom: 'lookupFailed',
    pattern: /server can't find (?<host>[a-z][-\w.]*\w)/,
    sample: "** server can't find es.default.svc.cluster.local: NXDOMAIN",
    origin: 'https://github.com/docker-library/busybox/issues/48',
  },
  {
    symptom: 'lookupFailed',
    pattern: /Name does not resolve/,
    sample: 'socket.gaierror: [Errno -2] Name does not resolve',
    origin: 'https://github.com/OpenCTI-Platform/opencti/issues/6543',
  },
  {
    symptom: 'lookupFailed',
    pattern: /unknown host/i,
    sample: 'mysql: forward host lookup failed: Unknown host',
    origin: 'https://github.com/fjudith/docker-squash-tm/issues/7',
  },
  // A connection fails.
  {
    symptom: 'connectFailed',
    pattern: /connection refused/i,
    sample: "nc: can't connect to remote host (127.0.0.1): Connection refused",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'connectFailed',
    pattern: /ECONNREFUSED/,
    sample: 'Error: connect ECONNREFUSED 127.0.0.1:6379',
    origin: 'Node.js 24',
  },
  {
    symptom: 'connectFailed',
    pattern: /(cannot|can't|could not|unable to|failed to) connect/i,
    sample:
      "curl: (7) Failed to connect to 127.0.0.1 port 6379 after 0 ms: Couldn't connect to server",
    origin: 'curl 7.88',
  },
  {
    symptom: 'connectFailed',
    pattern: /database connection/i,
    sample: `2024-06-01T14:24:19.900Z ERROR [p.p.c.services] Will retry database connection after temporary failure: java.sql.SQLTransientConnectionException: PDBMigrationsPool: default - Connection is not available, request timed out after 3000ms.`,
    origin: 'https://github.com/puppetlabs/puppetlabs-puppetdb/issues/412',
  },
  // A line is about a connection, but is no outage unless the objects confirm it.
  {
    symptom: 'networkTrouble',
    pattern: /connect\b|ECONN/,
    sample: 'Error: connect ECONNRESET 127.0.0.1:39355',
    origin: 'Node.js 24',
  },
  {
    symptom: 'networkTrouble',
    pattern: /dial |no route/i,
    sample: 'dial tcp 10.42.38.79:5432: getsockopt: no route to host',
    origin: 'https://github.com/rancher/rancher/issues/6043',
  },
  {
    symptom: 'networkTrouble',
    pattern: /connection to/i,
    sample: `psql: error: connection to server at "127.0.0.1", port 5432 failed: FATAL:  database "app" does not exist`,
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'networkTrouble',
    pattern: /unavailable/i,
    sample: 'rpc error: code = 14 desc = grpc: the connection is unavailable',
    origin: 'https://github.com/grpc/grpc-go/issues/979',
  },
  {
    symptom: 'networkTrouble',
    pattern: /connecting to/i,
    sample: `mysqlslap: Error when connecting to server: 1226 User 'root' has exceeded the 'max_user_connections' resource (current value: 2)`,
    origin: 'https://github.com/sysown/proxysql/issues/794',
  },
  {
    symptom: 'networkTrouble',
    pattern: /connection (failed|error)/i,
    sample: `2023/03/17 10:40:28 failed to run experiment: failed to start replicas: rpc error: code = Unknown desc = failed to create configuration: could not create configuration: connection failed for addr: 127.0.0.1:36729: dialing node failed: context deadline exceeded: connection error: desc = "transport: Error while dialing dial tcp 127.0.0.1:36729: connect: connection refused"`,
    origin: 'https://github.com/relab/hotstuff/issues/94',
  },
  {
    symptom: 'networkTrouble',
    pattern: /refused/i,
    sample: `com.rabbitmq.client.AuthenticationFailureException: ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see the broker logfile.`,
    origin: 'https://github.com/akka/alpakka/issues/761',
  },
  {
    symptom: 'networkTrouble',
    pattern: /retry/i,
    sample: `2024-06-01T14:24:19.900Z ERROR [p.p.c.services] Will retry database connection after temporary failure: java.sql.SQLTransientConnectionException: PDBMigrationsPool: default - Connection is not available, request timed out after 3000ms.`,
    origin: 'https://github.com/puppetlabs/puppetlabs-puppetdb/issues/412',
  },
  // A program waits, which it may also do when all is well.
  {
    symptom: 'waiting',
    pattern: /timed? ?out/i,
    sample: 'TimeoutError: timed out',
    origin: 'Python 3.11',
  },
  {
    symptom: 'waiting',
    pattern: /unreachable/i,
    sample: "wget: can't connect to remote host (192.0.2.1): Network is unreachable",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'waiting',
    pattern: /link failure/,
    sample: `Caused by: com.mysql.cj.jdbc.exceptions.CommunicationsException: Communications link failure`,
    origin: 'https://github.com/brettwooldridge/HikariCP/issues/2201',
  },
  {
    symptom: 'waiting',
    pattern: /\bwaiting\b/i,
    sample: 'waiting for server to start.... done',
    origin: 'PostgreSQL 18.6',
  },
  // The `host` and `port` in a line about a connection.
  {
    symptom: 'serverNamed',
    pattern: /(?<![-\w.]|from )(?<host>[-\w.]+):(?<port>\d{2,5})\b(?![:.]\d|->)/,
    sample: 'Error: connect ECONNREFUSED 127.0.0.1:6379',
    origin: 'Node.js 24',
  },
  {
    symptom: 'serverNamed',
    pattern: /(?<![-\w.])(?<host>[-\w.]+)["')]*,? port[ =](?<port>\d{2,5})\b/,
    sample:
      "curl: (7) Failed to connect to 127.0.0.1 port 6379 after 0 ms: Couldn't connect to server",
    origin: 'curl 7.88',
  },
  {
    symptom: 'dockerResolver',
    pattern: /\b127\.0\.0\.11:53\b/,
    sample: `2027/01/05 03:33:02 [error] 32331#32331: send() failed (111: Connection refused) while resolving, resolver: 127.0.0.11:53`,
    origin: 'nginx 1.22',
  },
  // What a server says about its own work.
  {
    symptom: 'listening',
    pattern: new RegExp(
      String.raw`(?:listen|running|started|serving).*?(?:port\S* |(?<address>[\d.]{7,})?:)(?<port>\d{2,5})\b(?![:.]\d)`,
      'i',
    ),
    sample: 'Serving HTTP on 127.0.0.1 port 8000 (http://127.0.0.1:8000/) ...',
    origin: 'Python 3.11',
  },
  {
    symptom: 'portTaken',
    pattern: /address (already )?in use/i,
    sample: 'Error: listen EADDRINUSE: address already in use :::8080',
    origin: 'Node.js 24',
  },
  {
    symptom: 'portDenied',
    pattern: /bind\b.*:\d{2,3}\b(?!:).*permission denied/i,
    sample: 'nginx: [emerg] bind() to 0.0.0.0:80 failed (13: Permission denied)',
    origin: 'https://github.com/coollabsio/coolify/issues/4601',
  },
  {
    symptom: 'requestAnswered',
    pattern: /(?:GET|POST) (?<path>\/[^\s?"]*)\S* HTTP\S+ (?<status>\d{3})\b/,
    sample: `127.0.0.1 - - [05/Jan/2027:03:33:02 +0000] "GET /api/cart HTTP/1.1" 404 153 "-" "curl/7.88.1"`,
    origin: 'nginx 1.22',
  },
  {
    symptom: 'badRequest',
    pattern: /no such file.*\b(GET|HEAD|POST) \//i,
    sample: `2027/01/05 03:33:02 [error] 32331#32331: *1 open() "/srv/app/api/cart" failed (2: No such file or directory), client: 127.0.0.1, server: , request: "GET /api/cart HTTP/1.1", host: "127.0.0.1:8081"`,
    origin: 'nginx 1.22',
  },
  {
    symptom: 'notLeader',
    pattern: /not the leader/i,
    sample: 'Not the leader. Waiting.',
    origin: 'https://github.com/operator-framework/operator-lib/blob/150f6740/leader/leader.go',
  },
  // The API server refuses a request, or lacks an object.
  {
    symptom: 'apiRefused',
    pattern: new RegExp(
      '(?:"(?<name>[^" ]+)" is forbidden: )?' +
        'User "system:serviceaccount:(?<namespace>[^:"]+):(?<account>[^"]+)" ' +
        'cannot (?<verb>[a-z]+) resource "(?<resource>[^"]+)" in API group "(?<group>[^"]*)"' +
        '(?: in the namespace "(?<scope>[^"]+)")?',
    ),
    sample: `E1227 08:28:34.712122       1 reflector.go:178] pkg/controller/controller.go:154: Failed to list *v1.Pod: pods is forbidden: User "system:serviceaccount:default:cleanup-operator" cannot list resource "pods" in API group "" in the namespace "default"`,
    origin: 'https://github.com/lwolf/kube-cleanup-operator/issues/81',
  },
  {
    symptom: 'jobMissing',
    pattern: /jobs\.batch "(?<name>[-a-z\d.]+)" not found/,
    sample: 'Error from server (NotFound): jobs.batch "migrate" not found',
    origin: 'kubectl 1.32',
  },
  // Databases.
  {
    symptom: 'loginRefused',
    pattern: /authentication failed/i,
    sample: `psql: error: connection to server at "127.0.0.1", port 5432 failed: FATAL:  password authentication failed for user "ann"`,
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'loginRefused',
    pattern: /access denied for user/i,
    sample: "ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: YES)",
    origin: 'https://github.com/helm/charts/issues/15751',
  },
  {
    symptom: 'loginRefused',
    pattern: /WRONGPASS/,
    sample: 'ReplyError: WRONGPASS invalid username-password pair or user is disabled.',
    origin: 'https://github.com/docmost/docmost/issues/365',
  },
  {
    symptom: 'loginRefused',
    pattern: /ACCESS_REFUSED/,
    sample: `com.rabbitmq.client.AuthenticationFailureException: ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see the broker logfile.`,
    origin: 'https://github.com/akka/alpakka/issues/761',
  },
  {
    symptom: 'nameHasNewline',
    pattern: /(user|role|database) ["'][-\w.]+$/i,
    sample: 'psql: error: connection to server at "127.0.0.1", port 5432 failed: FATAL:  role "ann',
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'nameHasNewline',
    pattern: /["'][-\w.]+\\n["']/,
    sample: "ValueError: invalid literal for int() with base 10: 'shop\\n'",
    origin: 'Python 3.11',
  },
  {
    symptom: 'nameHasNewline',
    pattern: /invalid header value/i,
    sample: "ValueError: Invalid header value b'token\\n'",
    origin: 'Python 3.11',
  },
  {
    symptom: 'databaseMissing',
    pattern: /(?<sort>database|role) "(?<name>[-\w]+)" does not exist/,
    sample: `psql: error: connection to server at "127.0.0.1", port 5432 failed: FATAL:  database "app" does not exist`,
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'databaseMissing',
    pattern: /unknown database(?: '(?<name>[-\w]+)')?/i,
    sample: "ERROR 1049 (42000): Unknown database 'root'",
    origin: 'https://github.com/fantasticit/wipi/issues/60',
  },
  {
    symptom: 'tableMissing',
    pattern: /no.such.table/i,
    sample: 'sqlite3.OperationalError: no such table: carts',
    origin: 'Python 3.11',
  },
  {
    symptom: 'tableMissing',
    pattern: /relation \S+ does not exist/,
    sample: 'ERROR:  relation "carts" does not exist',
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'tableMissing',
    pattern: /(table|database) \S+ does(n't| not) exist/i,
    sample: "Error 1146: Table 'test.user' doesn't exist",
    origin: 'https://github.com/go-sql-driver/mysql/issues/259',
  },
  {
    symptom: 'directoryNotEmpty',
    pattern: /exists but is not empty/,
    sample: 'initdb: error: directory "/srv/data" exists but is not empty',
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'directoryNotEmpty',
    pattern: /directory has files in it/,
    sample: `2017-04-08T00:44:56.022067Z 0 [ERROR] --initialize specified but the data directory has files in it. Aborting.`,
    origin: 'https://github.com/docker-library/mysql/issues/280',
  },
  {
    symptom: 'directoryTooOpen',
    pattern: /data directory .* has invalid permissions/,
    sample: `2027-01-05 03:33:05.002 UTC [32406] FATAL:  data directory "/srv/pg" has invalid permissions`,
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'directoryTooOpen',
    pattern: /data directory .* has group or world access/,
    sample: 'FATAL: data directory "/opt/stellar/postgresql/data" has group or world access',
    origin: 'https://github.com/stellar/quickstart/issues/112',
  },
  {
    symptom: 'rootRefused',
    pattern: /"root" execution of/,
    sample: '"root" execution of the PostgreSQL server is not permitted.',
    origin: 'PostgreSQL 18.6',
  },
  // Files.
  {
    symptom: 'fileLocked',
    pattern: /\block\b/i,
    sample: '2027-01-05 03:33:05.142 UTC [32425] FATAL:  lock file "postmaster.pid" already exists',
    origin: 'PostgreSQL 18.6',
  },
  {
    symptom: 'fileLocked',
    pattern: /^(?!.*(fork|thread|socket)).*resource temporarily unavailable/i,
    sample: 'BlockingIOError: [Errno 11] Resource temporarily unavailable',
    origin: 'Python 3.11',
  },
  {
    symptom: 'fileLocked',
    pattern: /resource busy/,
    sample: "rmdir: '/mnt': Device or resource busy",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'readOnly',
    pattern: /read-only file ?system/i,
    sample: 'touch: /opt/pid: Read-only file system',
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'noTempDirectory',
    pattern: /usable temporary dir/,
    sample: `FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp', '/var/tmp', '/usr/tmp', '/home/marco']`,
    origin: 'https://github.com/conjure-up/conjure-up/issues/964',
  },
  {
    symptom: 'noTempDirectory',
    pattern: /create tempDir/,
    sample: `org.springframework.boot.web.server.WebServerException: Unable to create tempDir. java.io.tmpdir is set to /tmp`,
    origin: 'https://github.com/spring-projects/spring-boot/issues/11962',
  },
  {
    symptom: 'fileDenied',
    pattern: /permission denied(?! (for|to) )/i,
    sample: "mkdir: can't create directory '/srv/app/db': Permission denied",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'fileDenied',
    pattern: /operation not permitted/i,
    sample: 'chmod: /srv/app: Operation not permitted',
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'fileDenied',
    pattern: /AccessDenied/,
    sample: 'Caused by: java.nio.file.AccessDeniedException: /usr/share/elasticsearch/data/nodes',
    origin: 'https://github.com/pelias/docker/issues/118',
  },
  {
    symptom: 'fileDenied',
    pattern: /not writable/,
    sample: "GF_PATHS_DATA='/var/lib/grafana' is not writable.",
    origin: 'https://github.com/equinor/gordo/issues/922',
  },
  {
    symptom: 'fileDenied',
    pattern: /wrong ownership/,
    sample: 'FATAL: data directory "/opt/stellar/postgresql/data" has wrong ownership',
    origin: 'https://github.com/stellar/quickstart/issues/112',
  },
  {
    symptom: 'fileTooOpen',
    pattern: /too open/,
    sample: "Permissions 0644 for '/srv/key' are too open.",
    origin: 'OpenSSH',
  },
  {
    symptom: 'fileMissing',
    pattern: /(?:(?<![\w/.])(?<path>\/[-\w./]+)['"]?: )?no such file/i,
    sample: "cat: can't open '/etc/app/app.yaml': No such file or directory",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'fileMissing',
    pattern: /cannot find module/i,
    sample: "Error: Cannot find module '/srv/app.js'",
    origin: 'Node.js 24',
  },
  {
    symptom: 'fileMissing',
    pattern: /NoSuchFile/,
    sample: 'java.nio.file.NoSuchFileException: /etc/app/app.yaml',
    origin: 'OpenJDK 17',
  },
  {
    symptom: 'fileMissing',
    pattern: /access jarfile/,
    sample: 'Error: Unable to access jarfile /srv/app.jar',
    origin: 'OpenJDK 17',
  },
  {
    symptom: 'fileMissing',
    pattern: /file ?not ?found/i,
    sample: 'bash: line 1: /srv/run.sh: cannot execute: required file not found',
    origin: 'bash 5.2',
  },
  {
    symptom: 'fileMissing',
    pattern: /not exist/,
    sample: 'FATAL: data directory "/opt/stellar/postgresql/data" does not exist',
    origin: 'https://github.com/stellar/quickstart/issues/112',
  },
  {
    symptom: 'fileIsDirectory',
    pattern: /is a directory/i,
    sample: 'cat: /srv/app: Is a directory',
    origin: 'GNU coreutils 9.1',
  },
  {
    symptom: 'fileIsDirectory',
    pattern: /EISDIR/,
    sample: "Error: EISDIR: illegal operation on a directory, open '/srv/app'",
    origin: 'Node.js 24',
  },
  {
    symptom: 'exhausted',
    pattern: /no space left/i,
    sample: "dd: error writing '/dev/full': No space left on device",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'exhausted',
    pattern: /too many open files/i,
    sample: "OSError: [Errno 24] Too many open files: '/dev/null'",
    origin: 'Python 3.11',
  },
  {
    symptom: 'exhausted',
    pattern: /out ?of ?memory/i,
    sample: 'java.lang.OutOfMemoryError: Java heap space',
    origin: 'https://github.com/DTStack/jlogstash/issues/36',
  },
  {
    symptom: 'exhausted',
    pattern: /too many connections/i,
    sample: 'Error 1040: Too many connections',
    origin: 'https://github.com/traPtitech/traQ/issues/391',
  },
  {
    symptom: 'exhausted',
    pattern: /connection pool/i,
    sample: 'psycopg2_pool.PoolError: connection pool exhausted',
    origin: 'https://github.com/liberapay/liberapay.com/issues/846',
  },
  // Programs and their arguments.
  {
    symptom: 'windowsLineEnd',
    pattern: /\$'\\r': command not found/,
    sample: "/srv/run.sh: line 3: $'\\r': command not found",
    origin: 'bash 5.2',
  },
  {
    symptom: 'windowsLineEnd',
    pattern: /syntax error/,
    sample: 'run.sh: line 4: syntax error: unexpected end of file',
    origin: 'bash 5.2',
  },
  {
    symptom: 'windowsLineEnd',
    pattern: /required file not found/,
    sample: 'bash: line 1: /srv/run.sh: cannot execute: required file not found',
    origin: 'bash 5.2',
  },
  {
    symptom: 'wrongFormat',
    pattern: /^exec (?<path>\S+): exec format error/,
    sample: 'exec /bin/sh: exec format error',
    origin: 'https://github.com/langfuse/langfuse/issues/2556',
  },
  {
    symptom: 'programMissing',
    pattern: /sh: (?:(?:line )?\d+: )?(?:exec: )?(?<name>[a-z][-\w.]*): (?:command )?not found$/,
    sample: '/usr/bin/bash: line 1: pg_isready: command not found',
    origin: 'bash 5.2',
  },
  {
    symptom: 'childDied',
    pattern: /(^|: +\d+ )(Killed|Segmentation fault|Aborted)( {2}| \(core|$)/,
    sample: 'Killed',
    origin: 'dash 0.5',
  },
  {
    symptom: 'flagUnknown',
    pattern: /(unknown|unrecognized) (flag|option)/i,
    sample: 'Error: unknown flag: --colour',
    origin: 'Helm 3.19',
  },
  {
    symptom: 'flagUnknown',
    pattern: /flag provided but not defined/,
    sample: 'flag provided but not defined: -colour',
    origin: 'CoreDNS',
  },
  {
    symptom: 'flagUnknown',
    pattern: /unrecognized argument/,
    sample: 'app: error: unrecognized arguments: --colour',
    origin: 'Python 3.11',
  },
  {
    symptom: 'flagUnknown',
    pattern: /no such option/i,
    sample: 'app: error: no such option: --colour',
    origin: 'Python 3.11',
  },
  // Variables.
  {
    symptom: 'urlAsNumber',
    pattern: /tcp:\/\/(?<address>[\d.]+):\d+/,
    sample: "ValueError: invalid literal for int() with base 10: 'tcp://10.0.0.9:6379'",
    origin: 'Python 3.11',
  },
  {
    symptom: 'variableAsText',
    pattern: /(?<text>\$(\(\w+\)|\{\w+\}|[A-Za-z_]\w*))/,
    sample: "cat: can't open '${DIR}/image-file': No such file or directory",
    origin: 'BusyBox 1.35',
  },
  {
    symptom: 'valueInvalid',
    pattern: /invalid/i,
    sample: 'ValueError: invalid literal for int() with base 10: \'"8080"\'',
    origin: 'Python 3.11',
  },
  {
    symptom: 'valueInvalid',
    pattern: /format/i,
    sample: 'java.lang.NumberFormatException: For input string: ""8080""',
    origin: 'OpenJDK 17',
  },
  {
    symptom: 'valueInvalid',
    pattern: /unknown/i,
    sample: 'ValueError: Unknown level: \'"8080"\'',
    origin: 'Python 3.11',
  },
  {
    symptom: 'variableUnset',
    pattern: /not set/,
    sample: `Thu Jul 26 17:13:55 UTC 2018 ERROR: PG_PRIMARY_PORT environment variable is not set, aborting.`,
    origin: 'https://github.com/CrunchyData/crunchy-containers/issues/706',
  },
  {
    symptom: 'variableUnset',
    pattern: /KeyError/,
    sample: "KeyError: 'SECRET_KEY'",
    origin: 'Python 3.11',
  },
  {
    symptom: 'variableUnset',
    pattern: /must specify/,
    sample: '       You must specify POSTGRES_PASSWORD to a non-empty value for the',
    origin: 'https://github.com/mmumshad/example-voting-app-kubernetes-v2/issues/1',
  },
  {
    symptom: 'variableUnset',
    pattern: /resolve placeholder/,
    sample: `java.lang.IllegalArgumentException: Could not resolve placeholder 'LOGBACK_FILE_PATH' in value "\${LOGBACK_FILE_PATH}"`,
    origin: 'https://github.com/US-CBP/GTAS/issues/2068',
  },
  {
    symptom: 'variableUnset',
    pattern: /not defined/,
    sample: 'ReferenceError: SECRET_KEY is not defined',
    origin: 'Node.js 24',
  },
  {
    symptom: 'variableUnset',
    pattern: /environment variable/i,
    sample: 'error: Environment variable not found: DATABASE_URL.',
    origin: 'https://github.com/reworkd/AgentGPT/issues/44',
  },
  {
    symptom: 'variableUnset',
    pattern: /missing/i,
    sample: '** (RuntimeError) environment variable DATABASE_URL is missing.',
    origin: 'https://github.com/papercups-io/papercups/issues/663',
  },
] as const satisfies readonly LogSymptomPattern[]

export type LogSymptom = (typeof LOG_RULES)[number]['symptom']

/** Whether a line of a log shows one of the symptoms. */
export function showsSymptom(line: string, ...symptoms: readonly LogSymptom[]): boolean {
  return LOG_RULES.some(({ symptom, pattern }) => symptoms.includes(symptom) && pattern.test(line))
}

/** The named groups of each match of a symptom's rules in a line. */
export function capturesOf(
  line: string,
  wanted: LogSymptom,
): readonly Readonly<Record<string, string | undefined>>[] {
  return LOG_RULES.filter(({ symptom, pattern }) => symptom === wanted && pattern.test(line))
    .flatMap(({ pattern }) => Array.from(line.matchAll(new RegExp(pattern, `g${pattern.flags}`))))
    .flatMap(({ groups }) => (groups ? [groups] : []))
}
