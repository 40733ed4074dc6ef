// One line for each page: its module calls `registerPage`.
import "./keyspaces";
import "./transactions";
import "./overview/OverviewPage";
import "./performance/PerformancePage";
import "./keys";
import "./query/QueryPage";
import "./watch";
import "./access/AccessPage";
import "./backups/BackupsPage";
import "./audit/AuditPage";
import "./leases/LeasesPage";
import "./shadow/ShadowPage";
import "./usage/UsagePage";
import "./watchers/WatchersPage";
import "./cluster/ClusterPage";
import "./replication/ReplicationPage";
