package io.concordkv.spring.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class PropertyOverridesTest {
  private static Map<String, Object> properties(String text) {
    var all = new LinkedHashMap<String, Object>();
    for (var pair : text.split(" ")) {
      all.put(pair.split("=")[0], pair.split("=")[1]);
    }
    return all;
  }

  private static Map<String, Object> merged(String earlier, String later) {
    var all = properties(earlier);
    PropertyOverrides.apply(properties(later), all);
    return all;
  }

  private static void assertBindsAsTwoSources(Bindable<?> type, String earlier, String later) {
    var two =
        new Binder(
            new MapConfigurationPropertySource(properties(later)),
            new MapConfigurationPropertySource(properties(earlier)));
    var one = new Binder(new MapConfigurationPropertySource(merged(earlier, later)));
    assertThat((Object) one.bind("a", type).get())
        .as(earlier + " below " + later)
        .isEqualTo(two.bind("a", type).get());
  }

  @Test
  void a_map_keeps_its_other_entries() {
    var map = Bindable.mapOf(String.class, String.class);
    assertBindsAsTwoSources(map, "a.team-a=1 a.Ann=2 a.bob=5", "a.teama=3 a.ann=4");
    assertBindsAsTwoSources(map, "a[Ann]=1 a[x-y]=2", "a[ann]=3 a[xy]=4");
    assertBindsAsTwoSources(map, "a[404]=1 a[500]=2", "a[500]=3 a[503]=4");
    assertBindsAsTwoSources(map, "a[404]=1", "a[0]=2");
  }

  record Host(String name, List<Integer> ports) {}

  @Test
  void a_list_replaces_a_whole_list() {
    var list = Bindable.listOf(String.class);
    for (var earlier : List.of("a[0]=1 a[1]=2 a[2]=3", "A=1,2,3")) {
      for (var later : List.of("a[0]=4", "a=4,5", "a[0]=4,5 a[1]=6")) {
        assertBindsAsTwoSources(list, earlier, later);
      }
    }
    assertBindsAsTwoSources(
        Bindable.listOf(Host.class), "a[0].name=x a[0].ports[0]=1 a[1].name=y", "a[0].name=z");
    assertBindsAsTwoSources(
        Bindable.mapOf(Integer.class, Host.class),
        "a[7].ports[0]=1 a[7].ports[1]=2 a[8].ports[0]=3",
        "a[7].ports[0]=4");
  }

  @Test
  void each_spelling_stays_and_has_the_later_value() {
    assertThat(merged("db.maxWait=7 hosts=a city.北京=1", "db.max-wait=9 hosts[0]=b city.上海=2"))
        .isEqualTo(properties("db.maxWait=9 db.max-wait=9 hosts=b hosts[0]=b city.北京=1 city.上海=2"));
  }
}
