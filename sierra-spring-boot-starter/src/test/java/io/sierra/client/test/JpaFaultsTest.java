package io.sierra.client.test;

import io.sierra.client.Processor;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.Recorded;
import io.sierra.client.Subscription;
import io.sierra.spring.SpringTransactions;
import io.sierra.testing.SystemTest;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/** Runs the database fault tests with Spring transactions and a JPA handler. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#servers")
@SystemTest
class JpaFaultsTest extends AbstractDatabaseFaultsTest {
    private static final ThreadLocal<EntityManager> ENTITIES = new ThreadLocal<>();

    @Entity
    @Table(name = "customers")
    static class Customer {
        @Id String name = "";
        int orders;
    }

    JpaFaultsTest(String kind) throws IOException, SQLException {
        super(kind);
    }

    @Override
    Subscription intoSql(
            Processor<OrderFixture.Event> processor,
            DataSource source,
            SqlHandler<OrderFixture.Event> handler) {
        var jpa = new LocalContainerEntityManagerFactoryBean();
        jpa.setDataSource(source);
        jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        jpa.setManagedTypes(PersistenceManagedTypes.of(Customer.class.getName()));
        jpa.setJpaPropertyMap(
                Map.of(
                        "hibernate.boot.allow_jdbc_metadata_access",
                        false,
                        "jakarta.persistence.database-product-name",
                        kind));
        jpa.afterPropertiesSet();
        EntityManagerFactory factory = Objects.requireNonNull(jpa.getObject());
        EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(factory);
        return processor.intoSql(
                new SpringTransactions(source, new JpaTransactionManager(factory)),
                (transaction, events) -> {
                    ENTITIES.set(shared);
                    handler.handle(transaction, events);
                });
    }

    @Override
    void count(Connection transaction, List<Recorded<OrderFixture.Event>> events) {
        EntityManager manager = Objects.requireNonNull(ENTITIES.get());
        for (Recorded<OrderFixture.Event> order : events) {
            Customer customer = manager.find(Customer.class, customer(order));
            if (customer == null) {
                customer = new Customer();
                customer.name = customer(order);
                manager.persist(customer);
            }
            customer.orders++;
        }
    }
}
