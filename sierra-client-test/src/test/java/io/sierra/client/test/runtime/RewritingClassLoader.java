package io.sierra.client.test.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Method;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Loads a second copy of the project's classes, which uses {@link JdkSubstitutes}, {@link Monitors}
 * and the simulated sockets and executors. The client therefore needs no hooks for tests.
 */
public final class RewritingClassLoader extends ClassLoader {
    private static final RewritingClassLoader INSTANCE =
            new RewritingClassLoader(JdkSubstitutes.class);
    private static final RewritingClassLoader FOR_SERVERS =
            new RewritingClassLoader(JdkSubstitutes.class, ServerSubstitutes.class);
    private static final Map<ClassDesc, ClassDesc> SUBCLASSES =
            Map.of(
                    describe(Socket.class), describe(SimulatedSocket.class),
                    describe(ServerSocket.class), describe(SimulatedServerSocket.class),
                    describe(ThreadPoolExecutor.class), describe(SimulatedExecutor.class),
                    describe(ScheduledThreadPoolExecutor.class), describe(SimulatedExecutor.class));

    private final Map<Call, DirectMethodHandleDesc> substitutes = new HashMap<>();
    private final ClassFile files =
            ClassFile.of(
                    ClassFile.ClassHierarchyResolverOption.of(
                            ClassHierarchyResolver.ofResourceParsing(getParent()).cached()));

    /** A called method. The parameters include the receiver. */
    private record Call(ClassDesc owner, String name, List<ClassDesc> parameters) {}

    private RewritingClassLoader(Class<?>... sources) {
        super(RewritingClassLoader.class.getClassLoader());
        Stream.of(sources).forEach(this::addSubstitutes);
    }

    private void addSubstitutes(Class<?> source) {
        for (Method method : source.getMethods()) {
            JdkSubstitutes.Replaces replaced = method.getAnnotation(JdkSubstitutes.Replaces.class);
            if (replaced != null) {
                List<ClassDesc> parameters =
                        Stream.of(method.getParameterTypes())
                                .map(RewritingClassLoader::describe)
                                .toList();
                substitutes.put(
                        new Call(describe(replaced.value()), method.getName(), parameters),
                        MethodHandleDesc.ofMethod(
                                DirectMethodHandleDesc.Kind.STATIC,
                                describe(source),
                                method.getName(),
                                MethodTypeDesc.of(describe(method.getReturnType()), parameters)));
            }
        }
    }

    /** Returns the rewritten copy of a class, which works only within {@link Scheduler#run}. */
    public static Class<?> copyOf(Class<?> type) throws ClassNotFoundException {
        return INSTANCE.loadClass(type.getName());
    }

    /** Like {@link #copyOf}, for code that runs servers and needs {@link ServerSubstitutes}. */
    public static Class<?> serverCopyOf(Class<?> type) throws ClassNotFoundException {
        return FOR_SERVERS.loadClass(type.getName());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
            throws ClassNotFoundException {
        if (!name.startsWith("io.sierra.") || name.startsWith(getClass().getPackageName())) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes =
                    files.transformClass(files.parse(in.readAllBytes()), this::rewriteMember);
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private void rewriteMember(ClassBuilder out, ClassElement member) {
        if (!(member instanceof MethodModel method)) {
            out.with(member);
        } else if (method.flags().has(AccessFlag.SYNCHRONIZED)) {
            out.withMethodBody(
                    method.methodName(),
                    method.methodType(),
                    method.flags().flagsMask() & ~ClassFile.ACC_SYNCHRONIZED,
                    code -> rewriteSynchronized(code, method));
        } else {
            out.transformMethod(method, MethodTransform.transformingCode(this::rewrite));
        }
    }

    /** Enters the monitor at the start, and exits the monitor at each return and exception. */
    private void rewriteSynchronized(CodeBuilder out, MethodModel method) {
        Supplier<CodeBuilder> loadLock =
                () ->
                        method.flags().has(AccessFlag.STATIC)
                                ? out.ldc(method.parent().orElseThrow().thisClass())
                                : out.aload(0);
        callMonitors(loadLock.get(), "enter");
        Label start = out.newBoundLabel();
        for (CodeElement element : method.code().orElseThrow()) {
            if (element instanceof ReturnInstruction) {
                callMonitors(loadLock.get(), "exit");
            }
            rewrite(out, element);
        }
        Label end = out.newBoundLabel();
        callMonitors(loadLock.get(), "exit");
        out.athrow().exceptionCatchAll(start, end, end);
    }

    private void rewrite(CodeBuilder out, CodeElement element) {
        switch (element) {
            case MonitorInstruction monitor ->
                    callMonitors(out, monitor.opcode() == Opcode.MONITORENTER ? "enter" : "exit");
            case NewObjectInstruction creation ->
                    out.new_(subclassOf(creation.className().asSymbol()));
            case InvokeInstruction call -> rewriteCall(out, call);
            case InvokeDynamicInstruction lambda ->
                    out.invokedynamic(
                            lambda.invokedynamic()
                                    .asSymbol()
                                    .withArgs(
                                            lambda.bootstrapArgs().stream()
                                                    .map(this::rewriteMethodReference)
                                                    .toArray(ConstantDesc[]::new)));
            default -> out.with(element);
        }
    }

    private void rewriteCall(CodeBuilder out, InvokeInstruction call) {
        ClassDesc owner = call.owner().asSymbol();
        String name = call.name().stringValue();
        MethodTypeDesc type =
                call.opcode() == Opcode.INVOKESTATIC
                        ? call.typeSymbol()
                        : call.typeSymbol().insertParameterTypes(0, owner);
        DirectMethodHandleDesc substitute =
                substitutes.get(new Call(owner, name, type.parameterList()));
        if (substitute != null) {
            out.invokestatic(substitute.owner(), name, substitute.invocationType());
        } else if (name.equals(ConstantDescs.INIT_NAME)) {
            out.invokespecial(subclassOf(owner), name, call.typeSymbol());
        } else {
            out.with(call);
        }
    }

    private ConstantDesc rewriteMethodReference(ConstantDesc argument) {
        if (argument instanceof DirectMethodHandleDesc method) {
            DirectMethodHandleDesc substitute =
                    substitutes.get(
                            new Call(
                                    method.owner(),
                                    method.methodName(),
                                    method.invocationType().parameterList()));
            if (substitute != null) {
                return substitute;
            }
        }
        return argument;
    }

    private static void callMonitors(CodeBuilder out, String method) {
        out.invokestatic(
                describe(Monitors.class),
                method,
                MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_Object));
    }

    private static ClassDesc subclassOf(ClassDesc type) {
        return SUBCLASSES.getOrDefault(type, type);
    }

    private static ClassDesc describe(Class<?> type) {
        return type.describeConstable().orElseThrow();
    }
}
