package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

@SpringBootApplication
@EnableCaching
public class Shop {
  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  @EventListener
  void granted(OnGrantedEvent event) {
    System.out.println("leadership granted to " + ProcessHandle.current().pid());
  }

  @EventListener
  void revoked(OnRevokedEvent event) {
    System.out.println("leadership revoked from " + ProcessHandle.current().pid());
  }
}
