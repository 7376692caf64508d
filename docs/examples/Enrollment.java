// Course enrollment in one tag. Run it against an empty store, with sierra-client and
// jackson-databind:
//
//     java -cp 'lib/*' Enrollment.java 127.0.0.1:9090

import io.sierra.client.ErasedEventException;
import io.sierra.client.CommandId;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.ConflictException;
import io.sierra.client.Decider;
import io.sierra.client.DecisionTransaction;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.util.List;

public record Enrollment(TypedEvents<Event> events) {
    public sealed interface Event {}

    @EventName("CourseOpened")
    record CourseOpened(int capacity) implements Event {}

    @EventName("CourseCanceled")
    record CourseCanceled() implements Event {}

    @EventName("EmailClaimed")
    record EmailClaimed(String student) implements Event {}

    @EventName("StudentRegistered")
    record StudentRegistered() implements Event {}

    @EventName("SeatAssigned")
    record SeatAssigned(String seat) implements Event {}

    @EventName("SeatReserved")
    record SeatReserved() implements Event {}

    @EventName("SeatPaid")
    record SeatPaid() implements Event {}

    @EventName("SeatExpired")
    record SeatExpired() implements Event {}

    enum Seat {
        FREE,
        RESERVED,
        PAID,
        CANCELED;

        Seat evolve(Event event) {
            if (this == CANCELED || event instanceof CourseCanceled) return CANCELED;
            if (event instanceof SeatReserved) return RESERVED;
            if (event instanceof SeatPaid) return PAID;
            return event instanceof SeatExpired ? FREE : this;
        }
    }

    static final Decider<String, Seat, Event> PAYMENT =
            Decider.of(
                    Seat.FREE,
                    (seat, payer) -> seat == Seat.RESERVED ? List.of(new SeatPaid()) : List.of(),
                    Seat::evolve);

    static String stream(String type, String id) {
        return type + "-" + id + ":{school}";
    }

    String register(String student, String emailHash) {
        try {
            events.transaction()
                    .append(
                            stream("email", emailHash),
                            ExpectedVersion.empty(),
                            new EmailClaimed(student))
                    .append(
                            stream("student", student),
                            ExpectedVersion.empty(),
                            new StudentRegistered())
                    .commit();
            return "registered";
        } catch (ConflictException e) {
            return "the address or the id is taken";
        }
    }

    String enroll(String student, String course, Duration timeToPay) {
        String seat = stream("seat", course + "/" + student);
        return events.decide(tx -> {
            List<Event> ofCourse = read(tx, stream("course", course));
            List<Event> ofStudent = read(tx, stream("student", student));
            if (isTaken(tx, seat)) return "enrolled";
            if (ofCourse.isEmpty() || ofStudent.isEmpty()) return "unknown course or student";
            if (ofCourse.contains(new CourseCanceled())) return "the course is canceled";
            if (isFull(tx, ofCourse, ((CourseOpened) ofCourse.get(0)).capacity()))
                return "the course is full";
            if (isFull(tx, ofStudent, 5)) return "the student has five courses";
            tx.append(stream("course", course), new SeatAssigned(seat));
            tx.append(stream("student", student), new SeatAssigned(seat));
            tx.append(seat, new SeatReserved());
            tx.later(seat, timeToPay, new SeatExpired());
            return "enrolled";
        });
    }

    Seat pay(String student, String course) {
        String seat = stream("seat", course + "/" + student);
        return events.within("school")
                .decide(PAYMENT, List.of(stream("course", course), seat), student, seat)
                .state();
    }

    private List<Event> read(DecisionTransaction<Event> tx, String stream) {
        return tx.read(stream).stream().map(Recorded::event).toList();
    }

    private boolean isTaken(DecisionTransaction<Event> tx, String seat) {
        try {
            List<Event> found = read(tx, seat);
            return !found.isEmpty() && !(found.get(found.size() - 1) instanceof SeatExpired);
        } catch (ErasedEventException e) {
            return true; // an erasure frees no seat
        }
    }

    private boolean isFull(DecisionTransaction<Event> tx, List<Event> owner, int limit) {
        List<String> seats =
                owner.stream()
                        .skip(1)
                        .map(event -> ((SeatAssigned) event).seat())
                        .distinct()
                        .toList();
        return seats.size() >= limit
                && seats.stream().filter(seat -> isTaken(tx, seat)).count() >= limit;
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (SierraClient client = SierraClient.builder().nodes(arguments[0]).connect()) {
            var events =
                    client.store(EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper())));
            var school = new Enrollment(events);
            List<String> courses = List.of("art", "law", "math", "music", "physics", "zoology");
            courses.forEach(id ->
                    events.append(
                            stream("course", id), ExpectedVersion.empty(), new CourseOpened(1)));
            school.register("ada", "9f2c");
            System.out.println(school.register("bob", "9f2c"));
            school.register("bob", "41d7");

            school.enroll("bob", "art", Duration.ofMillis(1));
            while (events.read(stream("seat", "art/bob")).stream().count() < 2) {
                Thread.sleep(10); // until the seat has expired
            }
            courses.forEach(
                    id -> System.out.println(school.enroll("ada", id, Duration.ofMinutes(30))));
            System.out.println(school.enroll("bob", "art", Duration.ofMinutes(30)));

            events.append(stream("course", "law"), ExpectedVersion.any(), new CourseCanceled());
            System.out.println(
                    List.of(
                            school.pay("bob", "art"),
                            school.pay("ada", "art"),
                            school.pay("ada", "law")));

            client.erase(stream("seat", "art/ada"), CommandId.of("erasure"));
            System.out.println(school.enroll("bob", "art", Duration.ofMinutes(30)));
        }
    }
}
