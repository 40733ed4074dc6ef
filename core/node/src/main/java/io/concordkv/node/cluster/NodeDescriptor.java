package io.concordkv.node.cluster;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// What the balancer knows about a node.
///
/// @param labels such as its zone and its machine
/// @param draining whether the replicas of the node are to move to other nodes
/// @param forced whether they also leave if no other node can take them; only while draining
public record NodeDescriptor(long id, List<Label> labels, boolean draining, boolean forced) {
  /// The name of the label with the site of a node.
  public static final String DATACENTER = "datacenter";

  public record Label(String name, String value) {}

  public NodeDescriptor {
    labels = List.copyOf(labels);
    forced &= draining;
  }

  /// The label [#DATACENTER] in lower case, or empty if the node has none.
  public String datacenter() {
    for (var label : labels) {
      if (label.name.strip().equalsIgnoreCase(DATACENTER)) {
        return SitePolicy.name(label.value);
      }
    }
    return "";
  }

  /// Sets labels by name. An empty value removes one; others stay.
  public NodeDescriptor with(SortedMap<String, String> changed) {
    var next = new TreeMap<String, String>();
    labels.forEach(label -> next.put(label.name, label.value));
    next.putAll(changed);
    next.values().removeIf(String::isEmpty);
    return new NodeDescriptor(
        id,
        next.entrySet().stream().map(each -> new Label(each.getKey(), each.getValue())).toList(),
        draining,
        forced);
  }

  /// Sets whether the replicas are to move to other nodes. A forced drain stays forced.
  public NodeDescriptor drained(boolean drained) {
    return new NodeDescriptor(id, labels, drained, forced);
  }

  /// Lets all replicas leave, even if their shards then have fewer copies.
  public NodeDescriptor drainedByForce() {
    return new NodeDescriptor(id, labels, true, true);
  }
}
