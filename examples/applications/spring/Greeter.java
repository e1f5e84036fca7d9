package greeter;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Spring Boot. All settings are in application.properties. */
@SpringBootApplication
@EnableScheduling
public class Greeter {
    private final KafkaTemplate<String, String> kafka;

    Greeter(KafkaTemplate<String, String> kafka) {
        this.kafka = kafka;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Greeter.class, arguments);
    }

    @Scheduled(fixedDelay = 1000)
    void write() {
        String greeting = "spring-" + System.currentTimeMillis();
        kafka.send("greetings", greeting, greeting).join();
        System.out.println("wrote " + greeting);
    }

    @KafkaListener(topics = "greetings")
    void read(String greeting) {
        System.out.println("read " + greeting);
    }
}
